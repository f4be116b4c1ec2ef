"""The console in a browser tab, used by its visible labels. Every step waits for its condition."""

import base64
import json
import os
import pathlib
import urllib.parse

import process

DEADLINE_S = 60
SCOPE = "(document.querySelector('dialog') ?? document.querySelector('main'))"


class ConsolePage:
    def __init__(self, browser, port):
        self.tab = browser.open(f"http://127.0.0.1:{port}/")
        self.call, self.value, self.key = self.tab.call, self.tab.value, self.tab.key
        self.resize()

    def errors(self):
        self.value("0")  # reads the pending events
        return self.tab.errors

    def resize(self, width=1366, height=768):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)

    def until(self, expression, accept=bool):
        """The expression's value, once it is truthy and accepted."""

        def attempt():
            value = self.value(f"(() => {{ try {{ return {expression}; }} catch {{ return null; }} }})()")
            return value and accept(value) and value

        try:
            return process.wait_until(attempt, DEADLINE_S, expression, step_s=0.1)
        except process.DeadlineExceeded as late:
            raise AssertionError(
                f"{late}; errors: {self.errors()}; the page shows {self.value('document.body.innerText')[:1500]!r}"
            ) from None

    def go(self, page, **query):
        self.call("Page.bringToFront")
        self.value("location.hash = '#/none'")  # so that the page starts in its initial state
        self.shows("Not found")
        self.value(f"location.hash = '#/{page}?{urllib.parse.urlencode(query)}'")
        self.until("document.querySelector('h1').textContent !== 'Not found' && !document.querySelector('.loading')")
        return self

    def shows(self, text, selector="main"):
        self.until(f"document.querySelector({selector!r}).textContent.includes({json.dumps(text)})")

    def tile(self, title, value):
        self.until(
            f"[...document.querySelectorAll('dt')].find(e => e.textContent === {title!r}).nextSibling.textContent === {value!r}"
        )

    def rows(self, table, accept=bool):
        return self.until(
            f"[...document.querySelectorAll('table[aria-label=\"{table}\"] tbody tr')].map(r => [...r.cells].map(c => c.textContent))",
            accept,
        )

    def click(self, text, method="click"):
        self.until(
            f"![...{SCOPE}.querySelectorAll('a, button:enabled')].find(e => e.textContent === {json.dumps(text)}).{method}()"
        )

    def fill(self, **fields):
        for name, value in fields.items():
            self.until(f"""(e => (e.value = {json.dumps(value)}, ['input', 'change'].map(type => e.dispatchEvent(new Event(type, {{bubbles: true}})))))
                           ({SCOPE}.querySelector('[name={name}]'))""")

    def submit(self, **fields):
        self.fill(**fields)
        self.until(f"!{SCOPE}.querySelector('form button:enabled:not([type])').click()")

    def act(self, label, **fields):
        """Opens a dialog, fills it in and submits it."""
        self.until("!document.querySelector('dialog')")
        self.click(label)
        self.until("document.querySelector('dialog').open")
        self.submit(**fields)

    def screenshot(self, name):
        if folder := os.environ.get("SCREENSHOTS"):
            self.value("dispatchEvent(new Event('toast'))")
            self.until("!document.getElementById('toast')?.textContent")
            pathlib.Path(folder).mkdir(parents=True, exist_ok=True)
            pathlib.Path(folder, f"{name}.png").write_bytes(
                base64.b64decode(self.call("Page.captureScreenshot")["data"])
            )
