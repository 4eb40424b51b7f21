# Condenses the output of ninja, whose NINJA_STATUS must be "[%f/%t %e] ", to its progress and the time left. Errors and
# other messages pass through. With -v terminal=1 it rewrites one line; otherwise it prints a line every 20 seconds.

function duration(seconds) {
  return seconds < 90 ? sprintf("%d s", int(seconds / 5 + 1) * 5) : sprintf("%d min", seconds / 60 + 0.5)
}
function clear_line() {
  if (line_open) printf "\r\033[K"
  line_open = 0
}

/^ninja: (Entering directory|no work to do)|^-- |Re-checking globbed directories|Re-running CMake/ { next }
/^\[[0-9]+\/[0-9]+ [0-9.]+\] / {
  split($0, field, /[][\/ ]/)
  done = field[2]; total = field[3]; elapsed = field[4]
  if (/ Checking what module /) instant++  # they come first, and say nothing about the rate
  if (!terminal && elapsed < printed + 20) next
  printed = elapsed
  text = sprintf("  %d of %d steps", done, total)
  if (elapsed >= 20 && done > instant && done < total)
    text = text ", about " duration(elapsed / (done - instant) * (total - done)) " left"
  clear_line()
  printf(terminal ? "%s" : "%s\n", text)
  line_open = terminal
  fflush()
  next
}
{ clear_line(); print; fflush() }
END { clear_line() }
