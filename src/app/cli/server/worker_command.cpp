#include "cli/commands.h"
#include "daemon/worker_process.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;

void add_worker_command(Program& program) {
  auto [app, flags] =
      add_server(program, "worker", "Run a worker, which votes and executes payments for some of a validator's shards",
                 run_worker);
  app.add_option(
         "--name", flags.tuning.options.name,
         "Name of the worker (w0, w1, ...), which determines its shards and its certificate in the --tls directory. "
         "auto: a member of a pool, with a random name and the certificate pool.pem; needs 'zef controller --pool'")
      ->required();
  app.add_option("--genesis", flags.genesis, "Genesis file of the network")->required();
  flags.key.add_to(app);
  add_tls_option(app, flags.tls);
  app.add_option("--listen", flags.listen,
                 "Address for connections from balancers, as HOST:PORT. Port 0: any free port");
  app.add_option(
      "--internal-listen", flags.internal_listen,
      "Address for mutual TLS connections from other workers and the controller, as HOST:PORT. Port 0: any free port");
  app.add_option("--advertise", flags.advertise,
                 "Address at which balancers reach this worker, as HOST or HOST:PORT. Default: derived from --listen");
  app.add_option("--internal-advertise", flags.internal_advertise,
                 "Address at which other workers and the controller reach this worker, as HOST or HOST:PORT. Default: "
                 "derived from --internal-listen");
  add_ranged(app, "--cores", flags.tuning.options.cores, 0.001, 1024.0,
             "Number of CPU cores available to this worker. The autoscaler calculates CPU utilisation from this value");
  app.add_option("--queries-max", flags.tuning.options.queries_max,
                 "Capacity in queries per second, for workers that are not CPU-bound. The autoscaler uses the higher "
                 "of query and CPU utilisation. 0: use CPU only");
  add_duration(app, "--successor-wait-s", flags.tuning.options.moves.successor_wait, 0, 3600,
               "Seconds for which the worker keeps serving after SIGTERM while no other worker can take its shards, so "
               "that updating the only worker causes no outage. 0: do not wait");
  flags.tuning.add_to(app);
  flags.add_to(app);
  flags.metrics.add_health_to(app);
}

}  // namespace zef::cli
