// The metrics of each role of a validator (docs/reference/metrics.md).
//
// Thread rule: that of what is described.
#pragma once

#include "balancer/balancer.h"
#include "client/quorum/survey.h"
#include "controller/controller.h"
#include "costs/cost_meter.h"
#include "gateway/gateway.h"
#include "metrics/exposition.h"
#include "signer/gate.h"
#include "store/hedging_store.h"
#include "store/metered_store.h"
#include "worker/worker.h"

namespace zef::metrics {

void describe(Exposition& page, const worker::Metrics& worker, const worker::StageClock& stages);
void describe(Exposition& page, const balancer::Balancer::Metrics& balancer);
void describe(Exposition& page, const controller::ControllerStatus& controller);
void describe(Exposition& page, const signer::Gate::Metrics& now);
void describe(Exposition& page, const gateway::Gateway::Metrics& now);
void describe(Exposition& page, const client::CommitteeStatus& network);
void describe(Exposition& page, const costs::Rates& rates);
void describe(Exposition& page, const store::StoreMetrics& store, const store::HedgeMetrics& hedges, bool in_outage);

}  // namespace zef::metrics
