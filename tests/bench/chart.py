"""The chart of docs/performance.md, drawn by gnuplot."""
import subprocess


def write(path, bars):
    """`bars` are (title, Kafka's MB/s, Troupe's MB/s)."""
    data = "\n".join(f'"{title}" {kafka:.0f} {troupe:.0f}' for title, kafka, troupe in bars)
    series = ", ".join(
        f"$bars using {column}:0:(0):{column}:($0+{top}):($0+{top}+0.36):ytic(1) with boxxyerror lc '{color}' title '{name}', "
        f"$bars using {column}:($0+{top}+0.18):{column} with labels left offset 0.5,0 notitle"
        for column, top, color, name in [(3, -0.38, "#1f6feb", "Troupe, synced"), (2, 0.02, "#9aa4af", "Kafka, not synced")])
    subprocess.run(["gnuplot"], text=True, check=True, input=f"""$bars << END
{data}
END
set terminal svg size 900,{110 + 44 * len(bars)} font 'sans-serif,13' background 'white' noenhanced
set output '{path}'
set style fill solid noborder
set border 1
set tics nomirror scale 0
set key above
set xlabel 'MB/s (higher is better)'
set xrange [0:{1.1 * max(max(bar[1:]) for bar in bars)}]
set yrange [{len(bars) - 0.4}:-0.6]
plot {series}
""")
