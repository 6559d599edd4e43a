"""A token endpoint on 127.0.0.1 that gives unsigned JWTs for client credentials."""

import base64
import json
import time
import urllib.parse

from http_mock import HttpMock


def encoded(value):
    return base64.urlsafe_b64encode(json.dumps(value).encode()).decode().rstrip("=")


def claims_of(token):
    return json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))


class Issuer(HttpMock):
    def __init__(self, case, life_s=3600):
        self.secret, self.life_s, self.delay_s, self.tokens = "hunter2", life_s, 0, []
        super().__init__()
        case.enterContext(self)

    def answer(self, request):
        form = dict(urllib.parse.parse_qsl(request.body.decode()))
        basic = base64.b64decode(request.headers.get("Authorization", "").removeprefix("Basic ")).decode()
        time.sleep(self.delay_s)
        if self.secret not in (form.get("client_secret"), basic.partition(":")[2]):
            return 401, {"error": "invalid_client"}
        claims = {"sub": "app", "iat": time.time() - 60, "exp": time.time() + self.life_s, "aud": form.get("scope")}
        self.tokens.append(token := f"{encoded({'alg': 'none'})}.{encoded(claims)}.")
        return 200, {"access_token": token, "token_type": "Bearer", "expires_in": self.life_s}

    def bean(self):
        properties = {"tokenEndpoint": self.url, "clientId": "shop", "clientSecret": self.secret}
        return {"beans": [{"name": "login", "type": "drom.oauth2", "properties": properties}]}
