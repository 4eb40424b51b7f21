// The codecs of this module's large types, compiled once (ZEF_CODEC_DECLARE in their headers).
#include "protocol/ballot.h"
#include "protocol/directory.h"
#include "protocol/effects.h"
#include "protocol/genesis.h"
#include "protocol/messages.h"
#include "protocol/reports.h"

ZEF_CODEC_DEFINE(zef::protocol::Request);
ZEF_CODEC_DEFINE(zef::protocol::Value);
ZEF_CODEC_DEFINE(zef::protocol::Vote);
ZEF_CODEC_DEFINE(zef::protocol::Certificate);
ZEF_CODEC_DEFINE(zef::protocol::Proof);
ZEF_CODEC_DEFINE(zef::protocol::Group);
ZEF_CODEC_DEFINE(zef::protocol::Approvals);
ZEF_CODEC_DEFINE(zef::protocol::RequestOrder);
ZEF_CODEC_DEFINE(zef::protocol::RoundOrder);
ZEF_CODEC_DEFINE(zef::protocol::RoundCertificate);
ZEF_CODEC_DEFINE(zef::protocol::Release);
ZEF_CODEC_DEFINE(zef::protocol::InstanceState);
ZEF_CODEC_DEFINE(zef::protocol::Refusal);
ZEF_CODEC_DEFINE(zef::protocol::AccountState);
ZEF_CODEC_DEFINE(zef::protocol::BatchedQuery);
ZEF_CODEC_DEFINE(zef::protocol::Query);
ZEF_CODEC_DEFINE(zef::protocol::Answer);
ZEF_CODEC_DEFINE(zef::protocol::Effect);
ZEF_CODEC_DEFINE(zef::protocol::Genesis);
ZEF_CODEC_DEFINE(zef::protocol::NewEpoch);
ZEF_CODEC_DEFINE(zef::protocol::Approval);
ZEF_CODEC_DEFINE(zef::protocol::Adoption);
ZEF_CODEC_DEFINE(zef::protocol::SignedStanding);
ZEF_CODEC_DEFINE(zef::protocol::Ballot);
ZEF_CODEC_DEFINE(zef::protocol::Consent);
ZEF_CODEC_DEFINE(zef::protocol::ValidatorReport);
ZEF_CODEC_DEFINE(zef::protocol::CommitteeDirectory);
