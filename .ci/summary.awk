# Prints the summary of .ci/run from lines "STAGE RESULT WALL_MS CPU_MS BUDGET". A budget of "-" is none.

function row(name, result, wall, cpu_ms, budget, over) {
  over = budget != "-" && cpu_ms > budget * unit_ms ? "  OVER BUDGET" : ""
  printf "%-18s %-6s %7s %7d %7.1f %7s%s\n", name, result, wall, cpu_ms / 1000, cpu_ms / unit_ms, budget, over
}

BEGIN {
  printf "one unit is the CPU time of the reference task: %.2f s\n", unit_ms / 1000
  printf "%-18s %-6s %7s %7s %7s %7s\n", "stage", "result", "wall s", "CPU s", "units", "budget"
}
{
  row($1, $2, int($3 / 1000), $4, $5)
  cpu_ms += $4
  budgets = budgets == "-" || $5 == "-" ? "-" : budgets + $5
}
END { row("total", "", "", cpu_ms, budgets) }
