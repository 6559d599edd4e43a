"""Keeps AWS clients in tests on loopback: no profile, no instance metadata, no proxy, and an explicit endpoint."""
import os
from pathlib import Path
from urllib.parse import urlsplit

REQUIREMENTS = Path(__file__).resolve().parent / "requirements.txt"
REGION = "us-east-1"
ACCOUNT = "123456789012"  # of moto


def environment(endpoint=None, **more):
    """The variables for a program under test. With `endpoint`, every service goes there unless the route names another."""
    out = {name: value for name, value in os.environ.items() if not name.startswith("AWS_") and not name.lower().endswith("_proxy")}
    out |= {"AWS_EC2_METADATA_DISABLED": "true", "AWS_CONFIG_FILE": os.devnull, "AWS_SHARED_CREDENTIALS_FILE": os.devnull}
    return out | ({"AWS_ENDPOINT_URL": on_loopback(endpoint)} if endpoint else {}) | more


def on_loopback(url):
    assert urlsplit(url).hostname == "127.0.0.1", f"{url} is not on loopback"
    return url


def isolate():
    """Gives this process, and so its children, the variables of environment()."""
    safe = environment()
    for name in set(os.environ) - set(safe):
        del os.environ[name]
    os.environ.update(safe)


def client(service, endpoint=None, region=REGION, key="test", secret="secret"):
    """A boto3 client; by default for moto."""
    import boto3
    from botocore.config import Config

    isolate()
    return boto3.client(service, endpoint_url=on_loopback(endpoint or os.environ["DROM_TEST_MOTO"]), region_name=region,
                        aws_access_key_id=key, aws_secret_access_key=secret,
                        config=Config(retries={"total_max_attempts": 1}, s3={"addressing_style": "path"}))
