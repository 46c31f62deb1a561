#!/usr/bin/python3
"""Lints and renders the Helm chart with the install page's values, and runs the pod's commands on PostgreSQL."""
import os
import re
import sys

import yaml
from admin_support import NEBIS, ROOT, AdminTest, main
from postgres_login import create_login, set_password
from support import eventually

sys.path.append(str(ROOT / "tools"))
import downloads

HELM = downloads.helm()
CHART = ROOT / "deploy/helm/nebis"
DOCUMENTED = re.findall(r"--set (\S+)", (ROOT / "docs/install.md").read_text())


class Chart(AdminTest):
    def helm(self, command, *values):
        return self.run_program(HELM, *command.split(), CHART, "--kube-version=1.29.0",
                                *(f"--set={value}" for value in [*DOCUMENTED, *values]))

    def objects(self, *values):
        rendered = self.helm("template shop", *values)
        self.assertEqual(rendered.returncode, 0, rendered.stderr)
        return {one["kind"]: one for one in yaml.safe_load_all(rendered.stdout)}

    def test_an_upgrade_leaves_the_old_pods_their_settings(self):
        names = []
        for value in "app.healthPath=/health", "app.healthPath=/ready", "app.healthPath=/ready,replicas=3":
            objects = self.objects(value)
            metadata = objects["ConfigMap"]["metadata"]
            settings, secret = objects["Deployment"]["spec"]["template"]["spec"]["volumes"]
            self.assertEqual(settings["configMap"]["name"], metadata["name"])
            self.assertEqual(metadata["annotations"], {"helm.sh/hook": "pre-install,pre-upgrade,pre-rollback",
                                                       "helm.sh/hook-delete-policy": "before-hook-creation"})
            self.assertEqual(secret["secret"]["secretName"], "shop-nebis", "a changed Secret reaches running pods")
            names.append(metadata["name"])
        self.assertNotEqual(names[0], names[1])
        self.assertEqual(names[1], names[2])

    def test_pod_fields_and_trusted_proxies(self):
        objects = self.objects("serviceAccountName=shop", "podAnnotations.a=b", "podLabels.team=pay", "podLabels.app=x",
                               "podSecurityContext.fsGroup=2000", "nodeSelector.disk=ssd", "tolerations[0].key=spot",
                               "trustedProxies={10.42.0.0/16}")
        pod = objects["Deployment"]["spec"]["template"]
        self.assertEqual(pod["metadata"], {"labels": {"app": "shop", "team": "pay"}, "annotations": {"a": "b"}})
        fields = {"serviceAccountName": "shop", "securityContext": {"fsGroup": 2000}, "nodeSelector": {"disk": "ssd"},
                  "tolerations": [{"key": "spot"}]}
        self.assertEqual({name: pod["spec"][name] for name in fields}, fields)
        settings = yaml.safe_load(objects["ConfigMap"]["data"]["nebis.yaml"])
        self.assertEqual(settings["nebis"]["idempotent"]["gateway"]["trusted-proxies"], ["10.42.0.0/16"])

    def test_lint(self):
        result = self.helm("lint --strict")
        self.assertEqual(result.returncode, 0, result.stdout)

    def test_mistakes_name_their_remedy(self):
        for value, remedy in (("image=", "set image"), ("store.url=", "set store.url"), ("app.port=8080", "listen"),
                              ("app.prot=1", "prot"), ("replica=3", "replica"), ("app.port=http", "port"),
                              ("store.url=postgres://nebis:hidden@db/nebis", "db-password")):
            error = self.helm("template shop", value).stderr
            self.assertIn(remedy, error)
            self.assertNotIn("hidden", error)

    def test_a_literal_secret_is_refused_in_any_spelling(self):
        route = "settings.gateway.routes.paid"
        for value in (f"{route}.webhook.secret=hidden", f"{route}.receipts.secret={{hidden,other}}",
                      "settings.gateway.credentialSecret=hidden", r"settings.seal\.keys\.k1\.secret=hidden",
                      "settings.datasources.other.api_key=hidden", "settings.locks.redis.password=123456",
                      "settings.locks.redis.url=redis://:hidden@redis"):
            result = self.helm("template shop", value)
            self.assertIn("would be in a ConfigMap", result.stderr, value)
            self.assertNotIn("hidden", result.stdout + result.stderr)
        settings = self.objects(f"{route}.webhook.secret-file=/run/secrets/nebis/webhook",
                                "settings.locks.redis.url=redis://redis:6379")["ConfigMap"]["data"]["nebis.yaml"]
        self.assertIn("/run/secrets/nebis/webhook", settings)
        pod = self.objects(r"settings.gateway.credential-secret=$\{DIGESTS}", "env[0].name=DIGESTS",
                           "env[0].valueFrom.secretKeyRef.key=digests")["Deployment"]["spec"]["template"]["spec"]
        self.assertEqual(pod["containers"][0]["env"][0]["name"], "DIGESTS")

    def test_the_rendered_pod_protects_its_service(self):
        objects = self.objects(f"store.url=postgres://nebis@{os.environ['NEBIS_TEST_POSTGRES']}/nebis",
                               f"app.port={self.service.url.rpartition(':')[2]}", "settings.max-response-bytes=2000000",
                               "settings.gateway.listen=127.0.0.1:0", "settings.gateway.admin=127.0.0.1:0",
                               "settings.gateway.drain-notice-millis=0", "trustedProxies={10.42.0.0/16}")
        pod = objects["Deployment"]["spec"]["template"]["spec"]
        [migration, app], [gateway] = pod["initContainers"], pod["containers"]
        self.assertEqual(app["restartPolicy"], "Always")
        mounts = re.compile("|".join(mount["mountPath"] + "/" for mount in gateway["volumeMounts"]))
        (self.folder / "nebis.yaml").write_text(mounts.sub("", objects["ConfigMap"]["data"]["nebis.yaml"]))
        (self.folder / "db-password").write_text("right")
        self.run_program("htpasswd", "-cbB", "dashboard-users", "admin", "page-secret")
        create_login()
        for password, code in ("wrong", 5), ("right", 0):
            set_password(password)
            result = self.run_program(NEBIS, *(mounts.sub("", word) for word in migration["args"]))
            self.assertEqual(result.returncode, code, result.stderr)

        arguments = [mounts.sub("", word) for word in gateway["args"][1:]]
        self.launch(*arguments)
        probes = [gateway[kind + "Probe"]["httpGet"]["path"] for kind in ("startup", "readiness", "liveness")]
        eventually(lambda: all(self.gateway.admin(path).status == 200 for path in probes), "the probes")
        self.assertEqual(self.gateway.admin("/api/v1/records").status, 401)
        first = self.assert_fresh(self.post())
        self.gateway.stop()
        self.launch(*arguments)
        self.assert_replay(self.post(), first)
        self.assert_runs(1)


if __name__ == "__main__":
    main()
