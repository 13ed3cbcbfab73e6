"""Reads exports of awkward values with the readers that the manual names, and prints those that got the stored values."""
import io
import json
import random
import subprocess
import sys
import tempfile
import urllib.request
import zipfile

import yaml

API = f"http://127.0.0.1:{sys.argv[1]}/api/v1/"
PIECES = [
    "a", "x y", " ", "\t", "\n", "\n\n", "\r\n", "\r", "#", " #", ": ", ":", "=", "'", '"', "`", "$HOME", "${a}", "$$", "\\", "\\n", "- ", "? ", "|", ">", "!", "~",
    "null", "yes", "010", "1e3", "0x1f", "_", "1", ".", "12:30", "2030-01-31", " 1:02:03 -5", "<<", "---", "...", "{", "[", "&a", "*a", "%", "@", "é", "😀",
    "\x7f", "\x85", "\xa0", "\u2028", "\ufeff",
]
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def call(path, body=None):
    return opener.open(urllib.request.Request(API + path, body), timeout=60).read()


def read_with_shell(file):
    with tempfile.NamedTemporaryFile() as saved:
        saved.write(file)
        saved.flush()
        variables = subprocess.run(["sh", "-c", 'set -a; . "$0"; exec env -0', saved.name], capture_output=True, check=True).stdout
    pairs = (variable.split("=", 1) for variable in variables.decode().split("\0") if variable)
    return {name: value for name, value in pairs if name in values}


def read_zip(file):
    archive = zipfile.ZipFile(io.BytesIO(file))
    return {name: archive.read(name).decode() for name in archive.namelist()}


chance = random.Random(1)
values = {f"V_{i}": "".join(chance.choices(PIECES, k=chance.randrange(6))) for i in range(1500)}
call("import/readers", json.dumps(values).encode())
for reader, form, read in [
    ("json", "json", json.loads),
    ("libyaml", "yaml", lambda file: yaml.load(file, yaml.CSafeLoader)),
    ("PyYAML", "yaml", yaml.safe_load),
    ("sh", "env", read_with_shell),
    ("zipfile", "zip", read_zip),
]:
    found = read(call(f"export/readers?relative&format={form}"))
    wrong = [(value, found.get(name)) for name, value in values.items() if found.get(name) != value]
    print(f"{reader} misreads {wrong[:5]!r}" if wrong else reader)
