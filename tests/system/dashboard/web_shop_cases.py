"""The web shop of the guide to microservices, on free ports."""

import pathlib
import re
import shutil

import manual
import process
from console_page import ConsolePage
from report import Cases, check, check_equal, expect
from web_shop import Shop

cases = Cases("dashboard")
STEPS = "[...document.querySelectorAll('li')].map(e => e.textContent)"


def order(page, count):
    page.value(f"document.querySelector('input').value = {count}; document.querySelector('button').click()")


@cases.case
def the_web_shop_shows_each_step_once(bench):
    guide = (manual.ROOT / "docs/use-cases/microservices.md").read_text()
    with Shop() as shop, shop.service(shop.folder / "pricing.py", shop.pages.port):
        for excerpt in re.findall(r"^```js\n(.*?)^```", guide, re.S | re.M):
            for line in excerpt.splitlines():
                check(line in (shop.folder / "shop.html").read_text(), f"shop.html lacks {line}")
        shop.run("apply", shop.folder / "microservices.toml", deadline_s=90)
        page = ConsolePage(bench.browser, shop.pages.port)
        order(page, 2)
        page.until(f"{STEPS}.length === 3")
        check_equal(
            page.value(STEPS),
            ["2 × tea: placed", "2 × tea for $7.00: priced", "2 × tea for $7.00: shipped"],
            "the steps",
        )
        page.screenshot("web-shop")
        order(page, 0)
        alert = page.until("document.querySelector('[role=alert]').textContent")
        check_equal((alert, shop.values("refused-orders")), ("Please order at least one.", []), "a refusal")
        shop.run("actor", "pause", "pricing")
        order(page, 1)
        page.shows("placed", "ol")
        shop.kill()
        page.shows("not responding", "[role=alert]")
        shop.start().run("actor", "resume", "pricing")
        page.until(f"{STEPS}.length >= 3")
        check_equal(
            [step.split(": ")[1] for step in page.value(STEPS)], ["placed", "priced", "shipped"], "after kill -9"
        )
        check_equal(page.errors(), [], "the page's errors")
        page.call("Page.navigate", url="about:blank")


@cases.case
def the_web_shop_opens_its_stream_again_after_an_error_status(bench):
    with Shop() as shop, shop.service(shop.folder / "pricing.py", shop.pages.port):
        shop.run("apply", shop.folder / "microservices.toml", deadline_s=90)
        shop.run("topic", "delete", "progress", "--yes")
        expect(lambda: shop.web.send("HEAD", "/topics/progress").status, 404, "the status of a deleted topic")
        page = ConsolePage(bench.browser, shop.pages.port)
        order(page, 1)
        page.shows("not responding", "[role=alert]")
        shop.run("apply", shop.folder / "microservices.toml", deadline_s=90)
        page.until(f"{STEPS}.length === 3")
        page.call("Page.navigate", url="about:blank")


@cases.case
def a_page_of_another_origin_cannot_use_the_shop(bench):
    port = process.free_port()
    with Shop() as shop:
        shop.run("apply", shop.folder / "microservices.toml", deadline_s=90)
        other = pathlib.Path(shutil.copytree(shop.folder, shop.folder / "other", ignore=shutil.ignore_patterns("data")))
        (other / "pricing.py").write_text((other / "pricing.py").read_text().replace(str(shop.pages.port), str(port)))
        with shop.service(other / "pricing.py", port):
            page = ConsolePage(bench.browser, port)
            order(page, 1)
            expect(
                lambda: page.value("document.querySelector('[role=alert]').textContent"),
                "The shop is not responding.",
                "the stream",
            )
            url = f"http://127.0.0.1:{shop.web.port}/topics/progress"
            page.value(
                f"fetch('{url}', {{method: 'POST', mode: 'no-cors', body: 'forged'}}).catch(() => 0).then(() => 0)"
            )
            check_equal(shop.values("progress"), [], "the records")
            page.call("Page.navigate", url="about:blank")
