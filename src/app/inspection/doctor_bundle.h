// The sections of the bundle of `zef doctor` (docs/operate/monitoring.md#doctor). No key, passphrase or credential file is read for
// it, no comment of the configuration and no value of an environment variable is copied, and the report redacts the rest.
//
// Thread rule: the main thread.
#pragma once

#include <filesystem>

#include "inspection/doctor.h"

namespace zef::inspection {

// Knows the secrets in the environment and in the flags.
[[nodiscard]] health::Redactor make_redactor(const DoctorFlags& flags);
// What needs no store, and so is there even if the checks hang: program, machine, settings.
void attach_settings(DoctorReport& report, const DoctorFlags& flags, const std::filesystem::path& config_file);
// Status, metrics and recent service logs, as far as they can be read.
void attach_state(DoctorReport& report, const Doctor& doctor);

}  // namespace zef::inspection
