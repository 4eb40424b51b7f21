"""Draws a history's latency over time as SVG, with its steps and pages."""
import collections
import html
import math

from report import latencies, quantile

WIDTH, HEIGHT = 960, 520
LEFT, RIGHT, TOP, BOTTOM = 56, 940, 170, 450
SECONDS_MIN, SECONDS_MAX = 0.3, 200
INTERVALS = 240
COLOURS = {"shop": "#0072b2", "JavaScript": "#009e73", "wallet": "#e69f00"}  # distinct for colour-blind readers
PAGE_COLOUR = "#d55e00"


def text(x, y, words, attributes=""):
    return f'<text x="{x:.0f}" y="{y:.0f}" {attributes}>{html.escape(words)}</text>'


def box(left, right, top, bottom, colour):
    return f'<path d="M{left:.1f} {top:.0f}H{right:.1f}V{bottom:.0f}H{left:.1f}z" fill="{colour}"/>'


def y_of(seconds):
    share = math.log(seconds / SECONDS_MIN) / math.log(SECONDS_MAX / SECONDS_MIN)
    return BOTTOM - min(1, max(0, share)) * (BOTTOM - TOP)


def elements(history):
    start = history["run"][0]["at"]
    length = history["end"][0]["at"] - start

    def x_of(at):
        return LEFT + min(1, max(0, (at - start) / length)) * (RIGHT - LEFT)

    yield box(0, WIDTH, 0, HEIGHT, "#fff")
    label_x = 0
    for step in history["step"]:
        left, right = x_of(step["began"]), x_of(step["at"])
        label_x = max(label_x + 10, (left + right) / 2)
        yield box(left, right, TOP, BOTTOM, "#ececec")
        yield f'<path d="M{(left + right) / 2:.0f} {TOP}L{label_x:.0f} {TOP - 10}" stroke="#999"/>'
        yield text(0, 3, step["name"], f'font-size="10" transform="translate({label_x:.0f} {TOP - 12}) rotate(-90)"')
    for seconds in (0.5, 1, 2, 5, 10, 30, 100):
        yield box(LEFT, RIGHT, y_of(seconds), y_of(seconds) + 1, "#ccc")
        yield text(LEFT - 6, y_of(seconds) + 4, f"{seconds} s", 'text-anchor="end"')
    for minute in range(0, int(length / 60) + 1, 1 if length < 900 else 5 * math.ceil(length / 5400)):
        yield text(x_of(start + 60 * minute), BOTTOM + 26, f"{minute} min", 'text-anchor="middle"')
    paged = sorted({round(x_of(it["at"])) for it in history["alert"] if it["severity"] == "page"})
    yield f'<path d="{"".join(f"M{x} {BOTTOM + 3}v7" for x in paged)}" stroke="{PAGE_COLOUR}" stroke-width="2"/>'
    for client, colour in COLOURS.items():
        intervals = collections.defaultdict(list)
        for at, seconds in sorted(latencies(history, client)):
            intervals[round(x_of(at - (at - start) % (length / INTERVALS)))].append(seconds)
        medians = " ".join(f"{x},{y_of(quantile(it, 0.5)):.0f}" for x, it in intervals.items())
        maxima = "".join(f"M{x} {y_of(max(it)):.0f}h0" for x, it in intervals.items())
        yield f'<polyline points="{medians}" fill="none" stroke="{colour}" stroke-width="1.3"/>'
        yield f'<path d="{maxima}" stroke="{colour}" stroke-width="2.5" stroke-linecap="round"/>'
    for index, (name, colour) in enumerate([*COLOURS.items(), ("page", PAGE_COLOUR)]):
        yield text(LEFT + 90 * index, HEIGHT - 14, f"■ {name}", f'fill="{colour}"')
    legend = f"Time until a payment is executed: median (line) and maximum (dots) per {length / INTERVALS:.0f} s"
    yield text(RIGHT, HEIGHT - 14, legend, 'text-anchor="end"')


def svg(history):
    attributes = f'viewBox="0 0 {WIDTH} {HEIGHT}" font-family="sans-serif" font-size="12"'
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" {attributes}>', *elements(history), "</svg>\n"])
