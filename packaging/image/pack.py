"""pack.py LAYOUT INSPECTED VERSION ARCHIVE: packs buildah's OCI layout into an archive that Docker loads too.

buildah drops the health check when it writes an OCI image. It is taken from INSPECTED, the output of `buildah inspect`,
and put where Docker's own builder puts it. `docker load` without the containerd store also needs a manifest.json."""
import hashlib
import io
import json
import sys
import tarfile
from pathlib import Path
from typing import Any

Json = dict[str, Any]


def path_of(descriptor: Json) -> str:
    return "blobs/" + str(descriptor["digest"]).replace(":", "/")


def pack(layout: Path, inspected: Json, version: str, archive: Path) -> None:
    files = {"oci-layout": (layout / "oci-layout").read_bytes()}

    def store(descriptor: Json, content: Json) -> None:
        data = json.dumps(content).encode()
        descriptor.update(digest="sha256:" + hashlib.sha256(data).hexdigest(), size=len(data))
        files[path_of(descriptor)] = data

    index = json.loads((layout / "index.json").read_bytes())
    [image] = index["manifests"]
    manifest = json.loads((layout / path_of(image)).read_bytes())
    config = json.loads((layout / path_of(manifest["config"])).read_bytes())
    config["config"]["Healthcheck"] = inspected["Docker"]["config"]["Healthcheck"]
    store(manifest["config"], config)
    store(image, manifest)
    name = f"docker.io/library/dromedary:{version}"  # how the engines spell dromedary:VERSION
    image["annotations"] = {"io.containerd.image.name": name, "org.opencontainers.image.ref.name": name}
    layers = [path_of(layer) for layer in manifest["layers"]]
    files.update({layer: (layout / layer).read_bytes() for layer in layers})
    files["index.json"] = json.dumps(index).encode()
    files["manifest.json"] = json.dumps(
        [{"Config": path_of(manifest["config"]), "RepoTags": [f"dromedary:{version}"], "Layers": layers}]).encode()

    with tarfile.open(archive, "w") as tar:
        for folder in ("blobs", "blobs/sha256"):
            entry = tarfile.TarInfo(folder)
            entry.type, entry.mode = tarfile.DIRTYPE, 0o755
            tar.addfile(entry)
        for path, data in sorted(files.items()):
            entry = tarfile.TarInfo(path)
            entry.size = len(data)
            tar.addfile(entry, io.BytesIO(data))


if __name__ == "__main__":
    pack(Path(sys.argv[1]), json.loads(Path(sys.argv[2]).read_bytes()), sys.argv[3], Path(sys.argv[4]))
