"""The coroutine trap: captures that dangle. The rule yields (rule, position, message) over blanked code."""

import re

from lint_text import lambdas, without

COROUTINE = re.compile(r"\bco_(?:await|return|yield)\b")


def check(code: str):
    if not COROUTINE.search(code):
        return
    found = lambdas(code)
    for outer in found:
        inner = [(l.body_start, l.body_end) for l in found
                 if outer.body_start < l.body_start and l.body_end < outer.body_end]
        body = without(code, inner)[outer.body_start:outer.body_end]
        if outer.captures and COROUTINE.search(body):
            yield ("coroutine-lambda", outer.start,
                   f"a coroutine lambda captures [{outer.captures}]: the captures die with the lambda, "
                   "before the coroutine ends; pass them as parameters of a function")
