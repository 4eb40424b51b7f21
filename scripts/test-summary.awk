# Condenses the output of ctest: a line of progress every 30 seconds, failed tests with their output, the slowest tests
# and the totals. The end of the last failed test's output is repeated, for logs that are read from the end.

function now() { srand(); return srand() }
BEGIN { started = printed = now() }

/^ +Start +[0-9]+: |^Internal ctest|^Test project|^Label Time Summary|sec\*proc|^Total Test time/ { next }
/^ *[0-9]+\/[0-9]+ Test +#[0-9]+: / {
  name = $0
  sub(/^[^:]*: /, "", name)
  sub(/ ( +#|\.).*/, "", name)
  seconds[name] = $(NF - 1) + 0
  failing = !/ Passed +[0-9.]+ sec$/ && !/\*\*\*Skipped/
  if (failing) {
    kept = 0
    outcome = $0
    sub(/.*\*\*\*/, "", outcome)
    printf "\nFAILED %s: %s\n", name, outcome
  } else if (now() >= printed + 30) {
    printed = now()
    printf "  %s tests\n", $1
  }
  fflush()
  next
}
/^[0-9]+% tests passed/ {
  print "slowest:"
  for (rank = 0; rank < 5; rank++) {
    slowest = ""
    for (name in seconds) if (slowest == "" || seconds[name] > seconds[slowest]) slowest = name
    if (slowest != "") printf "%8.1f s  %s\n", seconds[slowest], slowest
    delete seconds[slowest]
  }
  printf "%s, in %d s\n", $0, now() - started
  failing = 0
  next
}
/^The following tests did not run:|^\t *[0-9]+ - .* \((Skipped|Disabled)\)$/ { next }  # scripts/check-skips lists them
failing && NF > 0 { output[++kept] = $0 }
failing || NF > 0 { print; fflush() }
END { for (line = kept > 12 ? kept - 11 : 1; line <= kept; line++) print output[line] }
