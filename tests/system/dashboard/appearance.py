"""Checks of how any page of the console looks: clipping, contrast in both themes, and the width of a phone."""

from report import check, check_equal

CONTRAST = """(() => {
  const rgb = text => text.match(/[0-9.]+/g).map(Number);
  const part = c => (c /= 255) <= 0.03928 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4;
  const light = ([r, g, b]) => 0.2126 * part(r) + 0.7152 * part(g) + 0.0722 * part(b);
  const behind = node => { for (; node; node = node.parentElement) {
    const c = rgb(getComputedStyle(node).backgroundColor); if (c.length < 4 || c[3] > 0) return c; } return [255, 255, 255]; };
  const poor = [];
  for (const node of document.querySelectorAll("body *")) {
    const own = [...node.childNodes].some(n => n.nodeType === 3 && n.data.trim());
    if (!own || node.closest("script, style, .hidden, .skip, option") || !node.getClientRects().length) continue;
    const [a, b] = [light(rgb(getComputedStyle(node).color)), light(behind(node))].sort((x, y) => y - x);
    if ((a + 0.05) / (b + 0.05) < 4.5) poor.push(`${node.tagName} ${node.id} ${node.textContent.trim().slice(0, 30)}`);
  }
  return poor.join("; ");
})()"""


def check_nothing_is_clipped(page):
    clipped = "[...document.querySelectorAll('html, .scroll, td, th')].filter(e => e.scrollWidth > e.clientWidth + 1).map(e => e.textContent)"
    check_equal(page.value(clipped), [], f"too wide on {page.value('location.hash')}")


def check_themes_and_phone(page):
    where = page.value("location.hash")
    for scheme in ("dark", "light"):
        page.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
        check_equal(page.value(CONTRAST), "", f"contrast below 4.5 in {scheme} on {where}")
        check_equal(page.value("document.getAnimations().length"), 0, "animations")
    page.resize(360, 740)
    check(page.value("document.documentElement.scrollWidth") <= 360, f"{where} is wider than a phone")
    page.resize()
