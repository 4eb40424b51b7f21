// `zef audit`: checks what validators publish (audit/auditor.h, docs/auditing.md).
#pragma once

#include "terminal/command.h"

namespace zef::cli {

void add_audit_commands(terminal::Program& program);

}  // namespace zef::cli
