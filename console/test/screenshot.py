"""Makes docs/images/console.png from a running Shop. Argument: the program `drom`, with shop-payments beside it."""
import io
import os
import re
import signal
import sys

from console_test import ROOT, run

IMAGE = ROOT / "docs/images/console.png"


def shoot():
    from browser import PROGRAM, expect, new_context
    from load import Load
    from PIL import Image
    from shop import Shop

    shop = Shop.create("embedded", PROGRAM.parent)
    shop.detached = False
    try:
        shop.open()
        Load(shop).place("before", 10)
        shop.request("gateway", "/orders", {"customer": "Ada " * 12, "item": "tea", "quantity": 1}, "order-41")
        shop.process("payments").send(signal.SIGSTOP)
        shop.request("gateway", "/orders", {"customer": "Ada", "item": "saddle", "quantity": 1}, "order-42")
        page = new_context(viewport={"width": 1360, "height": 960}).new_page()
        page.goto(shop.console("orders"))
        page.get_by_role("searchbox").fill("order-42")
        page.keyboard.press("Enter")
        expect(page.get_by_role("status")).to_contain_text(re.compile(r"next attempt in \d\ds"))  # the breaker has opened
        page.get_by_role("searchbox").blur()
        shot = Image.open(io.BytesIO(page.screenshot())).convert("RGB")
        shot.quantize(256, Image.Quantize.MAXCOVERAGE, kmeans=1).save(IMAGE, optimize=True)
    finally:
        shop.close()


if __name__ == "__main__":
    sys.exit(shoot() if "DROM_PROGRAM" in os.environ else run(sys.argv[1], __file__))
