// What a validator publishes about itself, so that no file has to pass between operators: its votes on the next epoch,
// and how far its healer has got (docs/reference/epoch-rules.md, E13). The order of fields is part of the wire format.
// Pure.
#pragma once

#include "protocol/epochs.h"

namespace zef::protocol {

struct HealerProgress {
  bool level = false;  // of a key without a seat yet: it has caught up with the committee
  Epoch swept;         // the newest epoch whose sweep it has completed
  codec::Bounded<ValidatorIndex, 0, committee_size_max> awaited;  // silent old members that stuck accounts wait for
  friend bool operator==(const HealerProgress&, const HealerProgress&) = default;
  static constexpr auto fields =
      codec::fields<&HealerProgress::level, &HealerProgress::swept, &HealerProgress::awaited>;
};

// An operator's agreement that the validator adopts one proposal in one round, with the votes that it has led to.
struct Consent {
  Approve what;
  std::uint64_t expires_ms = 0;            // Unix time
  bool leaves_behind = false;              // the adoption does not wait for the validator's sweep
  std::optional<BatchSignature> approved;  // over `what`. Empty if the validator's lock forbids that vote.
  std::optional<BatchSignature> adopted;   // over the Adopt of `what`
  friend bool operator==(const Consent&, const Consent&) = default;
  static constexpr auto fields = codec::fields<&Consent::what, &Consent::expires_ms, &Consent::leaves_behind,
                                               &Consent::approved, &Consent::adopted>;
};

struct ValidatorReport {
  Epoch epoch;  // the newest that the validator knows; `consent` and `lock` concern the next one
  HealerProgress progress;
  codec::Rare<Consent> consent;  // unless it was withdrawn, or has expired without an adoption
  codec::Rare<Approval> lock;    // that of its ballot
  friend bool operator==(const ValidatorReport&, const ValidatorReport&) = default;
  static constexpr auto fields = codec::fields<&ValidatorReport::epoch, &ValidatorReport::progress,
                                               &ValidatorReport::consent, &ValidatorReport::lock>;
};
template <>
inline constexpr std::string_view signing_domain<ValidatorReport> = "Report";

// Its owner serves the report and the contacts, so that one worker receives all prompts and changes.
inline constexpr ShardId report_shard{0};

// Reads the validator's report. The response is a SignedReport.
struct QueryReport {
  // A *prompt*: a report has changed, here or elsewhere. The validator rereads its own, and its healer those of the others.
  bool fresh = false;
  static constexpr auto fields = codec::fields<&QueryReport::fresh>;
};

// It has no nonce, so that a validator signs once per change instead of once per probe. An old report can therefore be
// replayed, which delays an epoch at worst: votes are never taken back, and readiness has a probe of its own.
struct SignedReport {
  ValidatorReport report;
  BatchSignature signature;       // by the validator, over `report`
  std::uint64_t prompted_ms = 0;  // Unix time of the last prompt that this worker has received; 0: none
  static constexpr auto fields =
      codec::fields<&SignedReport::report, &SignedReport::signature, &SignedReport::prompted_ms>;
};

}  // namespace zef::protocol

ZEF_CODEC_DECLARE(zef::protocol::Consent);
ZEF_CODEC_DECLARE(zef::protocol::ValidatorReport);
