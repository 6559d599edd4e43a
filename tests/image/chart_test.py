"""The chart is valid, and the pod that it renders runs in the image, with its volumes laid out as the kubelet does."""
import base64
import json
import os
import re
import subprocess
import unittest

import yaml
from container import ROOT, VERSION, ContainerTest, ask, folder, output

CHART = ROOT / "packaging/helm/dromedary"
QUICKSTART = {name: (ROOT / "examples/quickstart" / name).read_text() for name in ("orders.yaml", "application.properties")}
SECRETS = """
- from:
    uri: platform-http:/secrets
    steps:
      - setBody: { constant: "{{env:TOKEN}} {{secret:database/password}}" }
"""
FULL = {
    "files": QUICKSTART | {"secrets.yaml": SECRETS}, "persistence": {"enabled": True, "storageClass": "fast"},
    "secretEnv": {"TOKEN": "a: 'b' #c"}, "secrets": ["database"], "http": {"port": 8081}, "management": {"port": 9000},
    "args": ["--threads", 2], "env": [{"name": "TZ", "value": "Europe/Berlin"}], "shutdown": {"timeout": 100, "httpDrain": 20},
}
OTHERS = {
    "replicas": 3, "existingConfigMap": "routes", "image": {"digest": "sha256:" + "0" * 64}, "service": {"annotations": {"a": "b"}},
    "envFrom": [{"secretRef": {"name": "a"}}], "imagePullSecrets": [{"name": "a"}], "serviceAccountName": "a", "nodeSelector": {"a": "b"},
    "podLabels": {"a": "b"}, "podAnnotations": {"a": "b"}, "tolerations": [{"operator": "Exists"}], "podSecurityContext": {"fsGroup": None},
    "extraVolumes": [{"name": "a", "emptyDir": {}}], "extraVolumeMounts": [{"name": "a", "mountPath": "/a"}],
}


def helm(verb, values, *more):
    file = folder({"values.json": json.dumps(values)}) / "values.json"
    return subprocess.run(["helm", *verb.split(), CHART, "--values", file, "--set", "image.repository=example.com/dromedary", *more],
                          capture_output=True, text=True, check=False)


def render(values, *more):
    done = helm("template shop", values, *more)
    assert done.returncode == 0, done.stderr
    return {manifest["kind"]: manifest for manifest in yaml.safe_load_all(done.stdout) if manifest}


def projected(files, mode, group):
    """Each file is a link through ..data into a hidden folder."""
    path = folder()
    (hidden := path / "..2026_01_01_00_00_00.1").mkdir()
    (path / "..data").symlink_to(hidden.name)
    for name, text in files.items():
        (hidden / name).write_text(text)
        (hidden / name).chmod(mode)
        os.chown(hidden / name, 0, group)
        (path / name).symlink_to(f"..data/{name}")
    return path


class Chart(ContainerTest):
    def test_helm_and_the_schemas_of_kubernetes_accept_it(self):
        self.assertEqual(yaml.safe_load((CHART / "Chart.yaml").read_text())["appVersion"], VERSION)
        for values in ({}, FULL, OTHERS):
            self.assertEqual((done := helm("lint --strict", values)).returncode, 0, done.stdout)
            file = folder({"all.yaml": yaml.safe_dump_all(render(values).values())}) / "all.yaml"
            self.assertNotRegex(output("kubernetes-validate", "--strict", file), "WARN|ERROR")

    def test_values_that_lose_data_or_are_misspelt_are_refused(self):
        for values, reason in (({"files": QUICKSTART}, "orders.yaml uses SQLite"), (FULL | {"replicas": 2}, "one replica"),
                               (FULL | {"existingConfigMap": "a"}, "not both"),
                               ({"persistence": {"existingClaim": "a"}}, "needs persistence"),
                               ({"replica": 2}, "replica"), ({"secretEnv": {"PIN": 7}}, "PIN")):
            self.assertIn(reason, helm("template shop", values).stderr)
        render({"files": QUICKSTART, "persistence": {"disposable": True}})

    def test_pods_with_a_claim_never_overlap(self):
        self.assertEqual(render(FULL)["Deployment"]["spec"]["strategy"], {"type": "Recreate"})

    def test_a_changed_file_or_secret_replaces_the_pods(self):
        changes = ({}, {}, {"files": QUICKSTART}, {"secretEnv": {"TOKEN": "new"}})
        self.assertEqual(len({json.dumps(render(FULL | change)["Deployment"]["spec"]["template"]) for change in changes}), 3)

    def test_the_grace_period_outlasts_the_shutdown(self):
        for values in ({}, FULL):
            pod = render(values)["Deployment"]["spec"]["template"]["spec"]
            [drom] = pod["containers"]
            waits = re.findall(r"(?:shutdown-timeout|drainTimeout)=(\d+)", " ".join(drom["args"]))
            self.assertEqual(len(waits), 2)
            waits.append(drom["lifecycle"]["preStop"]["sleep"]["seconds"])
            self.assertGreater(pod["terminationGracePeriodSeconds"], sum(map(int, waits)))
        self.assertNotIn("preStop", json.dumps(render({}, "--kube-version", "1.29.0")))

    def test_the_rendered_pod_serves_and_answers_its_probes(self):
        manifests = render(FULL)
        self.assertEqual(manifests["ConfigMap"]["data"], FULL["files"])
        pod = manifests["Deployment"]["spec"]["template"]["spec"]
        [drom], group = pod["containers"], pod["securityContext"]["fsGroup"]
        files, volumes = {}, {}
        for mount in drom["volumeMounts"]:
            [volume] = [volume for volume in pod["volumes"] if volume["name"] == mount["name"]]
            if "configMap" in volume:
                self.assertEqual(volume["configMap"]["name"], manifests["ConfigMap"]["metadata"]["name"])
                files[mount["mountPath"]] = projected(manifests["ConfigMap"]["data"], 0o644, group)
            elif "secret" in volume:
                files[mount["mountPath"]] = projected({"password": "hunter2\n"}, volume["secret"]["defaultMode"], group)
            else:
                volumes[mount["mountPath"]] = empty = folder(mode=0o2775)
                os.chown(empty, 0, group)
                (empty / "lost+found").mkdir(0o700)
        self.assertEqual(drom["envFrom"], [{"secretRef": {"name": manifests["Secret"]["metadata"]["name"]}}])
        env = {name: base64.b64decode(value).decode() for name, value in manifests["Secret"]["data"].items()}
        env |= {variable["name"]: variable["value"] for variable in drom["env"]}
        # With enableServiceLinks, Services of these names would set them.
        env |= {f"{name}_PORT": "tcp://127.0.0.1:80" for name in ("DROM", "DROM_HTTP", "DROM_MANAGEMENT")}
        ports = {port["name"]: port["containerPort"] for port in drom["ports"]}

        container = self.serve(*drom["args"], management=ports["management"], env=env, files=files, volumes=volumes)
        address = "127.0.0.2"  # as the pod's address, it does not reach a server that is bound to 127.0.0.1
        for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
            get = drom[probe]["httpGet"]
            self.assertEqual(ask(ports[get["port"]], get["path"], host=address)[0], 200, probe)
        port = ports[manifests["Service"]["spec"]["ports"][0]["targetPort"]]
        self.assertEqual(ask(port, "/orders", '{"customer":"ada","item":"tea"}', host=address), (201, '{"id":1}'))
        self.until(container, lambda: '"shipments":1' in ask(port, "/stats")[1])
        self.assertEqual(ask(port, "/secrets"), (200, "a: 'b' #c hunter2"))
        self.assertEqual((done := container.execute("drom", "status")).returncode, 0, done)
        self.assertEqual(container.stop(), 0)
        self.assertEqual({json.loads(line)["level"] for line in container.log.splitlines()}, {"info"}, container.log)


if __name__ == "__main__":
    unittest.main()
