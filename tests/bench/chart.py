"""The chart of docs/performance.md, drawn by gnuplot."""

import pathlib
import subprocess
from typing import NamedTuple

from variants import VARIANTS

COLORS = {"kafka-synced": "#57606a", "troupe": "#0a4fb8", "kafka": "#b8c0c9", "troupe-cached": "#6cb2ff"}
BAR_PIXELS = 13


class Bar(NamedTuple):
    variant: str
    value: float
    label: str


def write(path: pathlib.Path, sections: dict[str, dict[str, list[Bar]]], caption: str) -> None:
    """`sections` has the bars by section and load. The unit of y is the height of a bar."""
    commands, y = [], 0.0
    for heading, loads in sections.items():
        commands.append(f"set label '{heading}' at screen 0.01, first {y + 1} font 'sans-serif Bold,14'")
        y += 2.2
        for title, bars in loads.items():
            commands.append(f"set label '{title}' at -0.015, {y + len(bars) / 2} right")
            for bar in bars:
                length = bar.value / max(other.value for other in bars)
                commands += [
                    f"set object rectangle from 0, {y} to {length}, {y + 0.9} fillcolor '{COLORS[bar.variant]}'",
                    f"set label '{bar.label}' at {length + 0.01}, {y + 0.45} font ',11'",
                ]
                y += 1
            y += 0.8
    legend = ", ".join(
        f"NaN with boxes linecolor '{color}' title '{VARIANTS[name].title}'" for name, color in COLORS.items()
    )
    drawing = "\n".join(commands)
    subprocess.run(
        ["gnuplot"],
        text=True,
        check=True,
        input=f"""set encoding utf8
set terminal svg size 900,{90 + round(BAR_PIXELS * y)} font 'sans-serif,13' background 'white' noenhanced
set output '{path}'
set style fill solid noborder
set style rectangle fillstyle solid noborder
unset border
unset tics
set lmargin at screen 0.42
set key at screen 0.5, screen 0.995 center top horizontal reverse Left samplen 2 maxrows 1
set tmargin 2
set xlabel '{caption}'
set xrange [0:1.13]
set yrange [{y}:0]
{drawing}
plot {legend}
""",
    )
