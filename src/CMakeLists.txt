# The layers and their modules, from the bottom up. A module may include only the modules after USES (cmake/modules.cmake).
# The module graph in docs/internals/architecture.md is generated from this file: run `make graph` after a change.

# Unoptimised modules spend most of their compile time on the same headers and templates.
zef_bundle(services signer shop costs reconfig health config)
zef_bundle(servers logs metrics terminal daemon inspection)
zef_bundle(commands wallet_app localnet setup demo drills cli)

zef_layer(foundation)

# Results, checks, strong number types, clock and executor interfaces, coroutines, service logs.
zef_module(base LIBRARIES fmt::fmt nlohmann_json::nlohmann_json PkgConfig::sodium Threads::Threads)
# A program that links this evaluates ZEF_COSTLY_CHECK.
add_library(zef_costly_checks OBJECT EXCLUDE_FROM_ALL foundation/base/testing/enable_costly_checks.cpp)
target_link_libraries(zef_costly_checks PRIVATE zef_options)

# File descriptors, durable and atomic whole-file I/O, locks, files that only their owner may read.
zef_module(files USES base)

# Canonical bytes (BCS) and JSON for types that list their fields once.
zef_module(codec USES base LIBRARIES nlohmann_json::nlohmann_json Boost::headers)

# Hashes, Merkle batches, Ed25519 signing and batch verification, encrypted keys, locked memory. The files that are
# compiled apart target particular CPUs, define macros, or hold what the simulation replaces at link time.
zef_module(crypto USES base files codec LIBRARIES OpenSSL::Crypto PkgConfig::sodium PkgConfig::utf8proc
  APART "/(ed25519/.*|merkle|sha256|sha256_many|verify_path|keys_test)\\.cpp$")
zef_optimize_under_sanitizers(crypto "/(ed25519/(kernel/)?[a-z0-9_]*|sha256_many)\\.cpp$" "_kernel\\.cpp$")

# Event loop, length-prefixed frames, connections, mutual TLS, the HTTP server. The files with mutants are compiled apart,
# so that the simulation reuses the rest.
zef_module(net USES base files LIBRARIES Boost::headers OpenSSL::SSL OpenSSL::Crypto Threads::Threads
  APART "/(fair_shares|rpc_server)\\.cpp$")

# SQLite databases with typed bindings, for wallets, shops and auditors.
zef_module(sqlite OPTIMIZE size USES base files LIBRARIES SQLite::SQLite3)

# Asynchronous HTTP client.
zef_module(http OPTIMIZE size USES base LIBRARIES CURL::libcurl Threads::Threads)

# The object store interface, its providers, its wrappers (metering, retries, injected faults), the conformance probe.
zef_module(store OPTIMIZE size USES base files codec crypto http
  LIBRARIES Threads::Threads OpenSSL::Crypto pugixml::pugixml TEST_USES net)
if(ZEF_TESTS)  # for store/file_calls_test.cpp
  foreach(call IN ITEMS fchmod fdatasync fdopendir flock fstat fstatat fsync linkat mkdirat openat pread pwrite readdir
      renameat statx unlinkat write)
    target_link_options(zef_store_tests PRIVATE "LINKER:--wrap=${call}")
  endforeach()
endif()

zef_layer(core)

# Pure: ids, operations, requests, votes, certificates, committee, fees, rules R, C and L.
zef_module(protocol USES base codec crypto)

# Pure: accounts, instances, outboxes, inbox watermarks. A message goes in; a response, records and effects come out.
zef_module(shard USES base codec crypto protocol LIBRARIES Boost::headers TEST_LIBRARIES rapidcheck)

zef_layer(validator)

# What a validator keeps in its store. The parts: keys, checksums and typed reads and writes (objects); the write-ahead log
# (wal); who owns each shard (map); the detection of rollbacks (anchor); fencing, takeover, failover and replay (ownership);
# checkpoints and garbage collection (checkpoints); the store's id, key, epochs and format (identity). The top level has the
# internal messages, the votes on epochs and the external anchor.
# The cold files are coroutines that wait for the store, a few times per takeover or pass.
zef_module(ledger COLD "/(anchor|ballot_store|copies|epochs|external_[a-z]+|failover|fencing|footprint|formats|garbage[a-z_]*|(map_)?objects|ownership|public_urls|rollback|roster|seat|store_id(entity)?|takeover|voting|wal_comparison|watermark)\\.cpp$"
  USES base codec crypto protocol shard store LIBRARIES zstd::libzstd_shared Boost::headers PkgConfig::isal TEST_USES net
  PARTS "objects" "wal: objects" "map: objects" "anchor: objects wal map" "ownership: objects wal map anchor"
    "checkpoints: objects map anchor ownership" "identity: objects map anchor ownership checkpoints")

# Idle accounts in the store: blocks, their cache, scans, compaction and repair.
zef_module(tables USES base codec crypto protocol shard store ledger)

# Account history in sorted, self-verifying files, for workers, auditors and new validators.
zef_module(books USES base codec crypto protocol shard store ledger)

# Converts the stores of earlier releases. Only this module reads their checkpoints and archives.
zef_module(upgrade OPTIMIZE none USES base codec crypto protocol shard store ledger books)
if(ZEF_TESTS)  # its tests read the stored networks
  target_compile_definitions(zef_upgrade_test_objects PRIVATE "ZEF_STORED_NETWORKS=\"${PROJECT_SOURCE_DIR}/tests/compat\"")
endif()

# A validator's key outside its workers: in a separate process, an HSM or a cloud KMS. The PKCS#11 header defines many macros.
zef_module(signer OPTIMIZE none APART "/hsm_" USES base files codec crypto protocol net http store ledger books
  LIBRARIES PkgConfig::seccomp PkgConfig::p11kit OpenSSL::Crypto nlohmann_json::nlohmann_json)
if(ZEF_SANITIZE MATCHES "address")
  target_compile_definitions(zef_services_bundle PRIVATE ZEF_ASAN)
endif()

# The tick: decode, verify in a batch, run the shards, log, release responses and effects. Cross-shard delivery.
zef_module(worker USES base codec crypto protocol shard net store ledger tables books TEST_USES audit
  PARTS "state" "requests: state" "upkeep: state" "publication: state upkeep" "ownership: state upkeep")

# The public front: admission, routing by shard, retries.
zef_module(balancer USES base codec crypto protocol net store ledger TEST_USES shard worker)

# Failure detection, the autoscaling policy, shard placement, the lease, and the drivers that start and stop workers.
zef_module(controller OPTIMIZE size USES base files codec crypto protocol shard net http store ledger
  LIBRARIES nlohmann_json::nlohmann_json TEST_USES worker costs TEST_LIBRARIES rapidcheck)

zef_layer(clients)

# One validator (connection), one committee (quorum), and one account without a file (account).
zef_module(client OPTIMIZE size HOT "/(submit|execute|gathering|validator_connection|quorum_driver|verdict|account_driver|new_operation|adoption|order_signer|transport)\\.cpp$"
  FUZZED "/order_file\\.cpp$" USES base files codec crypto protocol net http TEST_USES shard migration
  PARTS "connection" "quorum: connection" "account: connection quorum")

# A person's accounts, keys, orders and certificates in one file, and operations that survive a crash.
zef_module(wallet OPTIMIZE size FUZZED "/([a-z]+_link|payout_(amounts|file|layout)|reference_spellings|spreadsheet_values)\\.cpp$"
  USES base files codec crypto protocol net sqlite client TEST_USES shard migration LIBRARIES PkgConfig::utf8proc
  PARTS "file" "keys: file" "accounts: file keys" "payments: file keys accounts" "instances: file keys accounts"
    "root: file keys accounts payments instances" "shared: file keys accounts payments instances root"
    "cheques: file keys accounts payments root" "payouts: file accounts payments root"
    "rekey: file keys accounts payments instances root cheques")

zef_layer(services)

# What the HTTP services share: the router, problem details, event streams and OpenAPI documents.
zef_module(rest USES base codec net LIBRARIES nlohmann_json::nlohmann_json TEST_USES files)

# The HTTP and JSON API in front of a validator's balancers. It also serves the web UI and the JavaScript library.
zef_module(gateway USES base codec crypto protocol net rest http balancer LIBRARIES nlohmann_json::nlohmann_json)
zef_data_trees(gateway page "${PROJECT_SOURCE_DIR}/web" page "${ZEF_WEB_LIBRARIES}" sdk "${PROJECT_SOURCE_DIR}/sdk/js/src")

# Wallets served over HTTP: to a shop's back end, with idempotent payments, invoices and events, and as a faucet.
zef_module(shop OPTIMIZE none USES base files codec crypto protocol net rest http sqlite store client wallet
  LIBRARIES nlohmann_json::nlohmann_json PkgConfig::qrcodegen)

# Checks the books that validators publish, using the genesis alone.
zef_module(audit COLD "/(auditor|head_chain|heads|legacy_state|mirror|public_reader|readers|rounds|source|source_report|verdict|workspace)\\.cpp$"
  USES base files codec crypto protocol sqlite store ledger books client TEST_USES net shard)

# The healer: keeps a validator level with its peers, from their history and buckets, and moves accounts into a new epoch.
zef_module(migration OPTIMIZE size COLD "/(bucket_history|healer_status|published_history)\\.cpp$"
  USES base files codec crypto protocol net store ledger books client audit TEST_USES shard)

# Resource usage of a validator's processes: their registry in the store, price sheets, bills, and fees that cover them.
zef_module(costs OPTIMIZE none USES base files codec crypto protocol store ledger LIBRARIES nlohmann_json::nlohmann_json)
zef_data_files(costs NAME_WE "${CMAKE_CURRENT_SOURCE_DIR}/services/costs/data/*")

# Reconfiguration: proposals for the next epoch with their votes, whether their validators are ready, and their adoption.
zef_module(reconfig OPTIMIZE none USES base files codec crypto protocol net store ledger client migration costs
  LIBRARIES nlohmann_json::nlohmann_json TEST_USES shard)

# Service logs in the object store: spooling, shipping, reading.
zef_module(logs OPTIMIZE none USES base files codec crypto store ledger LIBRARIES zstd::libzstd_shared)

# Pure: diagnosis of a validator for `zef status` and `zef doctor`, and the removal of secrets from diagnostics.
zef_module(health OPTIMIZE none USES base codec store LIBRARIES nlohmann_json::nlohmann_json)

# The Prometheus metrics of each role of a validator.
zef_module(metrics OPTIMIZE none USES base codec crypto protocol net store costs ledger books worker balancer controller client
  signer gateway LIBRARIES prometheus-cpp::core)

zef_layer(app)

# The configuration file of a validator, and the environment variables that override it.
zef_module(config OPTIMIZE none USES base files codec LIBRARIES PkgConfig::toml)

# What every command has: flags, exit codes, tables, JSON, progress, Ctrl-C.
zef_module(terminal OPTIMIZE none USES base files codec crypto protocol net config LIBRARIES CLI11::CLI11 nlohmann_json::nlohmann_json)

# What wallet commands do between their flags and their output: the open wallet, account names, signing, and its text.
zef_module(wallet_app OPTIMIZE none USES base files codec crypto protocol net client wallet terminal)

# Start-up of server processes: event loop, signals, store, keys, TLS, metrics, log shipping.
zef_module(daemon OPTIMIZE none USES base files codec crypto protocol net http rest store costs ledger books upgrade logs signer worker balancer
  gateway controller client health metrics terminal)
zef_version(daemon)

# Probes of a running validator, for `zef status`, `zef doctor` and the controller's pages.
zef_module(inspection OPTIMIZE none USES base files codec net http store protocol ledger books signer worker controller
  balancer client costs logs migration reconfig health metrics config terminal daemon)

# Networks on this machine: their directories, genesis files and processes.
zef_module(localnet OPTIMIZE none USES base files codec crypto protocol net store ledger upgrade worker controller client wallet
  terminal daemon)

# An operator's tasks: creating a validator, joining, voting on epochs, catching up, and replacing a lost store.
zef_module(setup OPTIMIZE none USES base files codec crypto protocol net store ledger signer worker client wallet audit migration reconfig
  config terminal wallet_app daemon localnet TEST_USES cli)

# The demo, and what it shares with the drills: a temporary network, a steady load, and checks of the result.
zef_module(demo OPTIMIZE none USES base files codec crypto protocol net http store ledger client wallet terminal daemon localnet)

# `zef bench` and `zef drill`, which measure a machine and a store, and the in-memory S3 server that stands in for one.
zef_module(drills OPTIMIZE none HOT "/bench_load\\.cpp$"
  USES base files codec crypto protocol net rest store costs ledger worker controller client wallet terminal daemon localnet demo)

# The commands of the program `zef`.
zef_module(cli OPTIMIZE none USES base files codec crypto protocol net http rest store costs ledger logs books audit signer worker
  balancer gateway controller client health metrics wallet shop migration reconfig config terminal wallet_app daemon inspection localnet
  setup demo drills TEST_USES sqlite)
zef_program(zef NAME zef MODULE cli)
target_link_options(zef PRIVATE "LINKER:-Map=${PROJECT_BINARY_DIR}/zef.map")  # for tests/build/inline_copies.py

if(NOT ZEF_SANITIZE)  # a tenth less CPU time per transfer than glibc's malloc
  target_link_libraries(zef PRIVATE PkgConfig::jemalloc)
endif()

zef_layer(verification)  # never shipped

# The benchmarks and drills that measure the code, with the untrusted clients that they need (`make measure`).
zef_module(measurements OPTIMIZE none
  HOT "/(core_cost|large_state|made_transfers|scale_cost|scale_cluster|https_poster|https_wallets)\\.cpp$"
  USES base files codec crypto protocol shard net http rest store costs ledger tables books audit signer worker controller client wallet
  terminal daemon localnet demo drills cli)
zef_program(zef_measure NAME zef_measure MODULE measurements)
if(NOT ZEF_SANITIZE)
  target_link_libraries(zef_measure PRIVATE PkgConfig::jemalloc)  # as in zef
endif()

# Exhaustive search of small state machines: the instance protocol (rules L3 to L6), log fencing and epochs. The models
# are compiled apart, as each has its own State, Model and Steps.
zef_module(model USES base APART "/(epochs_(accounts_[a-z]+|bounds|history|lineage|pairs|pairs_test)|fencing_[a-z]+|instance_model)\\.cpp$")
zef_program(zef_model_search NAME zef_model MODULE model)

# Seeded simulation of whole networks: network, clock, faulty stores, Byzantine participants, oracles. Its programs link
# simulated signatures (sim/signatures.cpp) in place of libsodium's. The list of mutants is compiled apart, so that
# changing a pinned seed takes seconds.
zef_module(sim APART "/(signatures|mutants|unit_mutants)\\.cpp$"
  USES base codec crypto protocol shard net store ledger tables books upgrade audit worker balancer controller client
    wallet migration
  LIBRARIES CLI11::CLI11 nlohmann_json::nlohmann_json)
target_link_options(zef_sim INTERFACE
  "LINKER:--wrap=zef_verify_path,--wrap=crypto_sign_detached,--wrap=crypto_sign_verify_detached"
  "LINKER:--wrap=crypto_core_ed25519_add,--wrap=crypto_sign_seed_keypair")
zef_program(zef_simulate NAME zef_sim MODULE sim)
target_link_libraries(zef_simulate PRIVATE zef_costly_checks)
set_target_properties(zef_sim zef_simulate PROPERTIES EXCLUDE_FROM_ALL TRUE)
if(NOT ZEF_SANITIZE)
  if(ZEF_TESTS)
    set_target_properties(zef_sim_tests PROPERTIES EXCLUDE_FROM_ALL TRUE)  # `make sim` builds and runs them
  endif()
  target_link_libraries(zef_simulate PRIVATE PkgConfig::jemalloc)  # a third faster than glibc's malloc
endif()
