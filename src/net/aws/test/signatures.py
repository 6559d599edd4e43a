"""What botocore signs. Run it to write signatures.json, which signer_test.cpp compares with our signer."""
import datetime
import json
from pathlib import Path
from unittest import mock
from urllib.parse import quote

from botocore import auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

TABLE = Path(__file__).with_name("signatures.json")
TIME = "20240229T235959Z"
KEY, SECRET = "AKIDEXAMPLE", "wJalrXUtnFEMI/K7MDENG+bPxRfiCY[EXAMPLE"
HOST = "example.test:8443"
CASES = [
    {"service": "sqs", "method": "POST", "body": '{"a": "ü"}', "headers": [["Content-Type", "application/x-amz-json-1.0"]]},
    {"service": "sts", "path": "/a b/./c//d/../ü+%41/", "token": "to+ken/=="},
    {"service": "sts", "path": "/../a/.."},
    {"service": "sns", "query": [["b", "2"], ["a", "z"], ["a", "A"], ["a-b", "x y+z"], ["empty", ""], ["ü", "~*/=&"]]},
    {"service": "sns", "headers": [["X-B", "  two   words\tmore "], ["x-a", "2"], ["X-A", "1"], ["X-Empty", ""], ["X-Q", '"a   b"']]},
    {"service": "s3", "method": "PUT", "path": "/b/123//456/./../ü 日本+%20@(:?#&=~*", "body": "x", "token": "token"},
    {"service": "s3", "path": "/b/k", "query": [["uploads", ""]], "headers": [["x-amz-meta-name", "Zoë"]]},
    {"service": "s3", "path": "/b/a b+ü", "query": [["versionId", "a/b"]], "token": "to+ken/==", "expires": 3600},
    {"service": "rds-db", "query": [["Action", "connect"], ["DBUser", "a b@c"]], "expires": 900},
]


def at(stamp):
    """Sets botocore's clock. It is not safe for several threads."""
    return mock.patch.object(auth, "get_current_datetime", return_value=datetime.datetime.strptime(stamp + "+0000", "%Y%m%dT%H%M%SZ%z"))


def signed(case):
    """The header Authorization, or with `expires` the query of a presigned URL."""
    query = "&".join(f"{quote(name, safe='')}={quote(value, safe='')}" for name, value in case.get("query", []))
    request = AWSRequest(case.get("method", "GET"), f"https://{HOST}{quote(case.get('path', '/'))}?{query}",
                         data=case.get("body", "").encode())
    for name, value in case.get("headers", []):
        request.headers[name] = value  # appends
    keys = Credentials(KEY, SECRET, case.get("token"))
    s3 = case["service"] == "s3"
    with at(TIME):
        if "expires" in case:
            (auth.S3SigV4QueryAuth if s3 else auth.SigV4QueryAuth)(keys, case["service"], "eu-west-1", case["expires"]).add_auth(request)
            return request.url.partition("?")[2]
        (auth.S3SigV4Auth if s3 else auth.SigV4Auth)(keys, case["service"], "eu-west-1").add_auth(request)
        return request.headers["Authorization"]


def table():
    return "[\n" + ",\n".join(json.dumps(case | {"signed": signed(case)}) for case in CASES) + "\n]\n"


if __name__ == "__main__":
    TABLE.write_text(table())
