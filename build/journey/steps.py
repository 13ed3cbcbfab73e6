"""The journey of an operator, by the commands of the manual. Member n1 runs in the guest, n2 and n3 outside. A ledger has the acknowledged writes."""
import base64
import hashlib
import http.client
import json
import re
import shlex
import shutil
import ssl
import subprocess
import threading
import time
import urllib.parse
import urllib.request

from guest import ADDRESS, OUTSIDE, PATIENCE_SECONDS, Failure

SETTINGS = '/etc/webetcd/webetcd.yaml'
BACKUPS = '/var/backups/webetcd'

# The host, the client port and the peer port of each member.
MEMBERS = {'n1': (ADDRESS, 2379, 2380), 'n2': (OUTSIDE, 22379, 22380), 'n3': (OUTSIDE, 32379, 32380)}
OTHERS = ('n2', 'n3')
REQUEST_ERRORS = (OSError, http.client.HTTPException)


def require(condition, message):
    if not condition:
        raise Failure(message)


def wait_for(what, probe):
    """Repeats a probe until it returns something, and returns that."""
    deadline, last_error = time.monotonic() + PATIENCE_SECONDS, None
    while time.monotonic() < deadline:
        try:
            if result := probe():
                return result
        except REQUEST_ERRORS as error:
            last_error = error
        time.sleep(2)
    raise Failure(f'waited in vain for {what} ({last_error})')


def client_url(name):
    return f'https://{MEMBERS[name][0]}:{MEMBERS[name][1]}'


def peer_url(name):
    return f'https://{MEMBERS[name][0]}:{MEMBERS[name][2]}'


class Journey:
    def __init__(self, guest, program, work, secrets):
        self.guest, self.program, self.work, self.secrets = guest, program, work, secrets
        self.login = 'root:' + (secrets / 'root.password').read_text().strip()
        self.tls = ssl.create_default_context(cafile=secrets / 'ca.pem')
        self.processes = {}
        self.ledger = {}
        self.revision = 0

    def steps(self):
        return [self.install, self.upgrade, self.form_cluster, self.back_up_and_verify, self.cut_power, self.lose_volumes_and_restore]

    def install(self):
        """Install the old package, and write to its node"""
        self.guest.boot()
        self.guest.run('dpkg --force-unsafe-io --install /journey/old.deb; systemctl start webetcd')
        self.call_alone('PUT', 'journey/first', 'before the upgrade')
        self.ledger['journey/first'] = 'before the upgrade'

    def upgrade(self):
        """Upgrade the package"""
        self.guest.run('dpkg --force-unsafe-io --install /journey/new.deb; systemctl start webetcd')
        self.guest.run('cmp /usr/bin/webetcd /proc/$(systemctl show --value --property MainPID webetcd)/exe')
        require('before the upgrade' in self.call_alone('GET', 'journey/first'), 'the upgrade has lost the key')
        wait_for('the line of readiness in the journal, with its priority', lambda: 'ready to serve client requests' in self.guest.run(
            'journalctl --unit webetcd --priority info..info --output cat').splitlines())

    def form_cluster(self):
        """Form a cluster of three with the secret file, under MemoryMax"""
        # As after the installation of the package, the other two have run alone.
        for name in OTHERS:
            _, client, peer = MEMBERS[name]
            url = f'http://127.0.0.1:{client}'
            self.start(name, f'data-dir: {self.work / name}\nlisten-client-urls: {url}\nadvertise-client-urls: {url}\n'
                             f'listen-peer-urls: http://127.0.0.1:{peer}\n')
            wait_for(f'{name} alone', lambda: urllib.request.urlopen(f'{url}/readyz', timeout=60).read())
        self.stop_others()

        self.guest.run(f'''
            install -m 640 -g webetcd /journey/secrets/* /etc/webetcd
            echo {shlex.quote(self.settings_of('n1', '/var/lib/webetcd/data', '/etc/webetcd', BACKUPS))} >{SETTINGS}
            systemctl set-property webetcd MemoryMax=256M
            sync
            systemctl restart webetcd''')
        for name in OTHERS:
            self.start(name, self.settings_of(name, self.work / name, self.secrets, self.work / f'{name}-backups'))
        self.wait_for_cluster()
        self.check_ledger()

    def back_up_and_verify(self):
        """Write, back up and verify under MemoryMax"""
        for number in range(200):
            self.put(f'journey/load/{number}', 100_000 if number % 10 == 0 else 500)
        written_at = int(self.guest.run('date +%s'))
        self.wait_for_backup()
        wait_for('a pass over the disk', lambda: self.metric('webetcd_disk_verified_timestamp_seconds') > written_at)
        require(self.metric('webetcd_disk_damaged') == 0, 'the pass has found damage')
        group = self.guest.run('cd /sys/fs/cgroup/system.slice/webetcd.service; cat memory.max memory.events; systemctl show -p NRestarts webetcd')
        require({str(256 << 20), 'oom_kill 0', 'NRestarts=0'} <= set(group.splitlines()), f'the limit is missing or has ended the node:\n{group}')

    def cut_power(self):
        """Cut the power during writes"""
        def write():
            for number in range(10_000):
                try:
                    self.put_once(f'journey/cut/{number}', 2000)
                except REQUEST_ERRORS:
                    if not self.guest.is_on:
                        return
        writer = threading.Thread(target=write, daemon=True)
        before = len(self.ledger)
        writer.start()
        wait_for('writes before the cut', lambda: len(self.ledger) > before + 30)
        self.guest.cut_power()
        writer.join()
        self.guest.boot()
        self.wait_for_cluster()
        self.check_ledger()

    def lose_volumes_and_restore(self):
        """Lose all volumes, and restore"""
        self.put('journey/last', 100)
        self.wait_for_backup()
        self.guest.run('systemctl stop webetcd')
        self.stop_others()
        self.guest.run('''
            umount /var/lib/webetcd
            mkfs.ext4 -q -F -E root_owner=$(id -u webetcd):$(id -g webetcd) /dev/nvme0n2
            mount /dev/nvme0n2 /var/lib/webetcd''')
        copy = self.work / 'copied-backups'
        self.guest.copy_out(BACKUPS, copy)
        printed = self.guest.run(f'webetcd snapshot restore {BACKUPS} --at latest --config-file {SETTINGS}')
        command = shlex.split(re.search(r'^ +webetcd (snapshot restore .*)$', printed, re.MULTILINE)[1])
        for name in OTHERS:
            shutil.rmtree(self.work / name)
            paths = {BACKUPS: copy, SETTINGS: self.work / f'{name}.yaml'}
            self.run(*(paths.get(word, word) for word in command))
            self.start(name)
        self.guest.run('systemctl start webetcd')
        self.wait_for_cluster()
        self.put('journey/after', 100)
        self.check_ledger()

    def settings_of(self, name, data, secrets, backups):
        _, client, peer = MEMBERS[name]

        # An emulated member answers slowly, so elections wait longer.
        return f'''name: {name}
data-dir: {data}
listen-client-urls: https://0.0.0.0:{client}
listen-peer-urls: https://0.0.0.0:{peer}
advertise-client-urls: {client_url(name)}
initial-advertise-peer-urls: {peer_url(name)}
join: {','.join(map(peer_url, MEMBERS))}
cluster-size: 3
tls-secret-file: {secrets}/secret.pem
root-password-file: {secrets}/root.password
backup-continuous: true
backup-dir: {backups}
verify-every: 1m
heartbeat-interval: 500
election-timeout: 5000
'''

    def run(self, *arguments):
        result = subprocess.run([self.program, *arguments], capture_output=True, text=True, check=False)
        require(result.returncode == 0, f'webetcd {arguments[0]} ended with {result.returncode}:\n{result.stdout}{result.stderr}')

    def start(self, name, settings=None):
        file = self.work / f'{name}.yaml'
        if settings:
            file.write_text(settings)
        with open(self.work / f'{name}.log', 'ab') as log:
            self.processes[name] = subprocess.Popen([self.program, '--config-file', file], stdout=log, stderr=log)

    def stop_others(self):
        while self.processes:
            process = self.processes.popitem()[1]
            process.terminate()
            process.wait()

    def call_alone(self, method, key, value=''):
        """Calls the node that the package has started. It listens only on the guest's localhost."""
        request = f'{method} /api/v1/keys/{key} HTTP/1.0\r\nHost: localhost\r\nContent-Length: {len(value)}\r\n\r\n{value}'
        answer = self.guest.run(f'exec 3<>/dev/tcp/127.0.0.1/2379; printf %s {shlex.quote(request)} >&3; cat <&3')
        require(re.match(r'HTTP/1.. 20', answer), f'{method} {key} has failed:\n{answer}')
        return answer

    def call(self, name, method, path, body=None):
        headers = {'Authorization': 'Basic ' + base64.b64encode(self.login.encode()).decode()}
        request = urllib.request.Request(client_url(name) + path, body and body.encode(), headers, method=method)
        with urllib.request.urlopen(request, timeout=120, context=self.tls) as response:
            return response.read().decode()

    def put(self, key, length):
        """Repeats a failed write, since emulation makes the guest late now and then."""
        wait_for(f'the write of {key}', lambda: self.put_once(key, length))

    def put_once(self, key, length):
        value = hashlib.shake_128(key.encode()).hexdigest(length // 2)
        self.revision = json.loads(self.call('n1', 'PUT', f'/api/v1/keys/{key}', value))['revision']
        self.ledger[key] = value
        return self.revision

    def metric(self, name):
        found = re.search(rf'^{name} (\S+)$', self.call('n1', 'GET', '/metrics'), re.MULTILINE)
        return float(found[1]) if found else -1

    def wait_for_cluster(self):
        """Only voters are ready. The ledger then shows that they are one cluster."""
        for name in MEMBERS:
            wait_for(f'the readiness of {name}', lambda: self.call(name, 'GET', '/readyz'))

    def wait_for_backup(self):
        def has_last_write():
            code, listed = self.guest.try_run(f'webetcd snapshot list {BACKUPS} --check all')
            return code == 0 and any(int(end) >= self.revision for end in re.findall(r' to \S+ \(revision (\d+)\)', listed))
        wait_for(f'a sound backup of revision {self.revision}', has_last_write)

    def read_keys(self, name):
        found, query = {}, ''
        while True:
            page = json.loads(self.call(name, 'GET', f'/api/v1/keys/journey/?prefix{query}'))
            found.update((pair['key'], pair.get('value')) for pair in page.get('keys', []))
            if not page.get('next'):
                return found
            query = '&cursor=' + urllib.parse.quote(page['next'])

    def check_ledger(self):
        for name in MEMBERS:
            [found] = wait_for(f'the keys of {name}', lambda: [self.read_keys(name)])
            wrong = [key for key, value in self.ledger.items() if found.get(key) != value]
            require(not wrong, f'{name} lacks {len(wrong)} of {len(self.ledger)} acknowledged writes, such as {wrong[:3]}')
