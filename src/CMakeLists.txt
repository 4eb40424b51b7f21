# The rooms, from the bottom up, with their only allowed edges (checked by cmake/rooms.cmake).

# base: results, checks, strong numbers, clock and executor interfaces, coroutines, service logs.
zef_room(base LIBRARIES fmt::fmt spdlog::spdlog nlohmann_json::nlohmann_json)

# files: descriptors, whole files in and out, durable and atomic, locks, files that only their owner may read.
zef_room(files ROOMS base)

# model: exhaustive search of the instance protocol (rules L3 to L6), of the fencing of logs and of epochs, as small state
# machines; never shipped.
zef_room(model ROOMS base)
if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/model/main.cpp")
  add_executable(zef_model_search model/main.cpp)
  target_link_libraries(zef_model_search PRIVATE zef_model)
  set_target_properties(zef_model_search PROPERTIES OUTPUT_NAME zef_model RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")
endif()

# codec: canonical bytes (BCS) and JSON of types that list their fields once.
zef_room(codec ROOMS base LIBRARIES nlohmann_json::nlohmann_json)

# crypto: hashes, Merkle batches, Ed25519 signing and verify-many, sealed keys, locked memory. Its files are for different
# processors, and the simulation's linker puts others in the place of some.
zef_room(crypto ONE_BY_ONE ROOMS base files codec LIBRARIES OpenSSL::Crypto PkgConfig::sodium)

# protocol: pure: ids, operations, requests, votes, certificates, committee, fees, rules R, C, L.
zef_room(protocol ROOMS base codec crypto)

# shard: pure: accounts, instances, outboxes, inbox marks; message in, {answer, records, effects} out; replay.
zef_room(shard ROOMS base codec crypto protocol TEST_LIBRARIES rapidcheck)

# net: event loop, length-prefixed frames, connections, mutual TLS.
zef_room(net ROOMS base files LIBRARIES Boost::headers OpenSSL::SSL OpenSSL::Crypto Threads::Threads)

# http: asynchronous requests to HTTP servers, and what their failures say.
zef_room(http ROOMS base LIBRARIES CURL::libcurl Threads::Threads)

# web: what the HTTP services share: the router, problem details, event streams and OpenAPI documents.
zef_room(web ROOMS base codec net LIBRARIES nlohmann_json::nlohmann_json TEST_ROOMS files)

# store: the object store interface, its providers, its wrappers (metering, retries, injected faults), the probe.
zef_room(store ROOMS base files codec crypto http LIBRARIES Threads::Threads OpenSSL::Crypto pugixml::pugixml TEST_ROOMS net)

# costs: what the processes of a validator use, and what that costs: their register in the store, price sheets, bills, and
# fees that cover them.
zef_room(costs ROOMS base files codec crypto protocol store LIBRARIES nlohmann_json::nlohmann_json)
zef_data_files(costs)

# ledger: the worker's log, seal and takeover, the shard map.
zef_room(ledger ROOMS base codec crypto protocol shard store LIBRARIES zstd::libzstd_shared TEST_ROOMS net)

# logs: service logs in the object store: gathered, shipped, read.
zef_room(logs ROOMS base files codec crypto store ledger LIBRARIES zstd::libzstd_shared)

# books: the past of accounts in sorted, self-verifying files, for workers, auditors and new validators.
zef_room(books ROOMS base codec crypto protocol shard store ledger)

# audit: checks what validators publish of their books, with the genesis alone.
zef_room(audit ROOMS base codec crypto protocol store ledger books TEST_ROOMS shard)

# signer: a validator's key outside of its workers: in a process of its own, an HSM, or a cloud's key service. The header
# of PKCS#11 is full of macros.
zef_room(signer ONE_BY_ONE ROOMS base files codec crypto protocol net http store ledger books
  LIBRARIES PkgConfig::seccomp PkgConfig::p11kit OpenSSL::Crypto nlohmann_json::nlohmann_json)

# worker: the tick: decode, verify in batch, shard core, log, release answers and effects; cross-shard delivery.
zef_room(worker ROOMS base codec crypto protocol shard net store ledger books TEST_ROOMS audit)

# balancer: public front: admission, routing by shard, retries.
zef_room(balancer ROOMS base codec crypto protocol net store ledger TEST_ROOMS shard worker)

# gateway: HTTP and JSON before the balancers of a validator, for programs.
zef_room(gateway ROOMS base codec crypto protocol net web http LIBRARIES nlohmann_json::nlohmann_json)
file(GLOB sdk CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/sdk/js/src/*.js")
zef_data_files(gateway ${sdk})

# controller: how many workers there are, and which shard is where: suspicion, the control law, placement, the lease, and
# the drivers that start and end workers.
zef_room(controller ROOMS base files codec crypto protocol shard net http store ledger worker LIBRARIES nlohmann_json::nlohmann_json TEST_ROOMS costs TEST_LIBRARIES rapidcheck)

# client: connections to validators, the quorum driver, and operations of accounts and instances through it.
zef_room(client ROOMS base files codec crypto protocol net TEST_ROOMS shard)

# metrics: what each role of a validator tells monitoring, as pages of figures.
zef_room(metrics ROOMS base codec crypto protocol net store costs ledger books worker balancer controller client LIBRARIES prometheus-cpp::core)

# wallet: the accounts, keys, orders and certificates of a person in one file, and operations that survive a crash.
zef_room(wallet ROOMS base files codec crypto protocol net client LIBRARIES SQLite::SQLite3 TEST_ROOMS shard)

# shop: wallets served over HTTP: to a shop's back end, with payments by key, invoices and events; and as a faucet.
zef_room(shop ROOMS base files codec crypto protocol net web http store client wallet LIBRARIES nlohmann_json::nlohmann_json)

# sim: seeded simulation of whole networks: network, clock, stores with faults, Byzantine participants, checkers; never
# shipped. Its programs are linked with simulated signatures (sim/signatures.cpp) in the place of libsodium's.
zef_room(sim ROOMS base codec crypto protocol shard net store ledger books audit worker balancer controller client LIBRARIES CLI11::CLI11 nlohmann_json::nlohmann_json)
if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/sim/main.cpp")
  target_link_options(zef_sim INTERFACE
    "LINKER:--wrap=zef_verify_path,--wrap=crypto_sign_detached,--wrap=crypto_sign_verify_detached"
    "LINKER:--wrap=crypto_core_ed25519_add,--wrap=crypto_sign_seed_keypair")
  add_executable(zef_simulate sim/main.cpp)
  target_link_libraries(zef_simulate PRIVATE zef_sim)
  if(ZEF_SANITIZE)
    set_target_properties(zef_simulate PROPERTIES EXCLUDE_FROM_ALL TRUE)  # the room's tests say as much
  else()
    target_link_libraries(zef_simulate PRIVATE PkgConfig::jemalloc)  # a third faster than glibc's: worlds come and go
  endif()
  set_target_properties(zef_simulate PROPERTIES OUTPUT_NAME zef_sim RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")
endif()

# terminal: what every command of the program has: flags, exit codes, tables, JSON, progress, Ctrl-C.
zef_room(terminal ROOMS base codec crypto net LIBRARIES CLI11::CLI11 nlohmann_json::nlohmann_json)

# localnet: networks on this machine: their folders and genesis files, their processes, and the way to their workers.
zef_room(localnet ROOMS base files codec crypto protocol net store ledger worker controller client wallet terminal)

# drills: what tries networks out: the demo, benchmarks, game days, and the load and the strangers that they need.
zef_room(drills ROOMS base files codec crypto protocol net http store costs ledger signer worker controller client wallet terminal localnet)

# cli: the one program `zef`: its commands.
zef_room(cli ROOMS base files codec crypto protocol net web store costs ledger logs books audit signer worker balancer gateway controller client metrics wallet shop terminal localnet drills)
zef_version(zef_cli)
if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/cli/main.cpp")
  add_executable(zef cli/main.cpp)
  target_link_libraries(zef PRIVATE zef_cli)
  zef_precompile(zef zef_cli_pch)
  if(NOT ZEF_SANITIZE)
    target_link_libraries(zef PRIVATE PkgConfig::jemalloc)  # a tenth less time a transfer than glibc's; cli/main.cpp
  endif()
  set_target_properties(zef PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")
endif()
