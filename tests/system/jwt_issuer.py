"""A token endpoint on 127.0.0.1 that gives unsigned JWTs for client credentials."""

import base64
import json
import threading
import time
import urllib.parse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def encoded(value):
    return base64.urlsafe_b64encode(json.dumps(value).encode()).decode().rstrip("=")


def claims_of(token):
    return json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        issuer = self.server
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        basic = base64.b64decode(self.headers.get("Authorization", "").removeprefix("Basic ")).decode()
        time.sleep(issuer.delay_s)
        status, answer = 401, {"error": "invalid_client"}
        if issuer.secret in (form.get("client_secret"), basic.partition(":")[2]):
            claims = {"sub": "app", "iat": time.time() - 60, "exp": time.time() + issuer.life_s, "aud": form.get("scope")}
            issuer.tokens.append(f"{encoded({'alg': 'none'})}.{encoded(claims)}.")
            status, answer = 200, {"access_token": issuer.tokens[-1], "token_type": "Bearer", "expires_in": issuer.life_s}
        text = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


class Issuer(ThreadingHTTPServer):
    def __init__(self, case, life_s=3600):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.secret, self.life_s, self.delay_s, self.tokens = "hunter2", life_s, 0, []
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()
        case.addCleanup(self.server_close)
        case.addCleanup(self.shutdown)

    def bean(self):
        properties = {"tokenEndpoint": self.url, "clientId": "shop", "clientSecret": self.secret}
        return {"beans": [{"name": "login", "type": "drom.oauth2", "properties": properties}]}
