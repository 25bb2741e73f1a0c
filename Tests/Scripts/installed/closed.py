"""With the defaults, a marker in one tenant's variables and files reaches nobody else."""

import json

from harness import wait_for

MARKER = "marker-5f3a9c1e"
KEEP = """name: keep
inputs: {text: string}
steps:
  - file: {action: write, path: marked.txt, content: =text}
  - file: {action: write, path: /srv/drop/@south/marked.txt, content: =text}
  - file: {action: write, path: "object://marked/marked.txt", content: =text}
"""
READ = "name: read\ninputs: {path: string}\nsteps: [{id: got, file: {action: read, path: =path}}]\noutputs: {text: =got.content}\n"
FILES = ["/srv/south/marked.txt", "/srv/drop/@south/marked.txt"]
PLACES = "/var/lib/thalweg* /etc/thalweg /srv /var/backups /tmp /var/tmp /var/log"


def check(test, site):
    def attempt(script, machine=1):
        return site.shell(machine, f"({script}) 2>&1 || true")

    south, other = (f"THALWEG_TOKEN={tenant.token} thalweg" for tenant in reversed(site.tenants))
    for name, text in {"keep": KEEP, "read": READ}.items():
        site.shell(1, f"cat > {name}.bundle.yaml", typed=text)
    variables = json.dumps({"text": MARKER})
    run = site.shell(1, f"{south} bundles run keep.bundle.yaml --tenant south --variables '{variables}'").split()[0]
    homes = [machine for machine in site.numbers if MARKER in attempt(f"cat {FILES[0]}", machine)]
    test.assertEqual(len(homes), 1)

    with test.subTest("the other tenant"):
        for ask in ("objects get marked/marked.txt", f"instance {run}"):
            wait_for(ask, lambda ask=ask: MARKER in attempt(f"{south} {ask} --tenant south"))
            for tenant in ("", "--tenant south"):
                test.assertRegex(attempt(f"{other} {ask} {tenant}"), "^Error: .*(not found|permission denied)")

    for path in [*FILES, "/var/lib/thalweg/data.keys/backup.key"]:
        with test.subTest("a job", path=path):
            variables = json.dumps({"path": path})
            test.assertRegex(attempt(f"{other} bundles run read.bundle.yaml --variables '{variables}'"), "NOT_ALLOWED")

    with test.subTest("another local user"):
        grep = f"grep -rlsF {MARKER} {PLACES}"
        test.assertRegex(attempt(grep, homes[0]), r"(?s)(?=.*/var/lib/thalweg/data/)(?=.*/srv/south/)")
        test.assertEqual(attempt(f"runuser --user nobody -- {grep}", homes[0]), "")

    with test.subTest("a backup"):
        backup = json.loads(site.shell(1, "thalweg backup --json"))["path"]
        machine = next(machine for machine in site.numbers if attempt(f"test -d {backup} && echo here", machine))
        test.assertEqual(attempt(f"grep -rlF {MARKER} /var/backups/thalweg", machine), "")
        restore = f"thalweg restore --from {backup} --data copy --trial"
        test.assertIn("is encrypted", attempt(restore, machine))
        site.shell(machine, "cat > kit", typed=site.shell(1, "thalweg cluster recovery-kit newest.kit >&2; cat newest.kit"))
        site.shell(machine, f"{restore} --kit kit; grep -rqF {MARKER} copy; rm -r copy* kit")
