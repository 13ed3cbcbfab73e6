"""A Debian machine in QEMU, with a root disk and a data volume. It reaches this machine at 10.0.2.2."""
import base64
import shutil
import socket
import subprocess
import threading
from pathlib import Path

ADDRESS = '10.0.2.15'
OUTSIDE = '10.0.2.2'

# Only ends a journey that hangs. Emulation on a busy machine is very slow.
PATIENCE_SECONDS = 1200

UNIT = '''[Unit]
Before=webetcd.service

[Service]
ExecStartPre=/journey/agent prepare
ExecStart=/journey/agent serve
TimeoutStartSec=infinity
'''


class Failure(Exception):
    """The journey cannot go on."""


class Guest:
    def __init__(self, root, work, files):
        """Makes the disks. The folder `files` becomes /journey; it must be on the file system of `root`."""
        self._kernel, self._work = root / 'vmlinuz', work
        self._qemu = self._port = None
        tree = work / 'root'
        subprocess.run(['cp', '--archive', '--link', root, tree], check=True)
        shutil.copy(Path(__file__).with_name('agent'), files)
        subprocess.run(['cp', '--archive', '--link', files, tree / 'journey'], check=True)
        units = tree / 'etc/systemd/system'
        (units / 'journey.service').write_text(UNIT)
        (units / 'multi-user.target.wants/journey.service').symlink_to('../journey.service')
        for unit in ('getty.target', 'timers.target', 'systemd-logind.service', 'ldconfig.service', 'e2scrub_reap.service'):
            (units / unit).symlink_to('/dev/null')
        make = ['mkfs.ext4', '-q', '-E', 'lazy_itable_init=0']
        subprocess.run([*make, '-d', tree, work / 'root.img', '3G'], check=True, stdout=subprocess.DEVNULL)
        subprocess.run([*make, work / 'data.img', '2G'], check=True, stdout=subprocess.DEVNULL)
        shutil.rmtree(tree)

    def boot(self):
        # The kernel has NVMe and ext4 built in, so it needs no initial RAM disk.
        disks = ['-device', 'nvme,serial=journey']
        for number, name in enumerate(('root', 'data'), start=1):
            disks += ['-drive', f'id={name},file={self._work}/{name}.img,format=raw,if=none,cache=unsafe']
            disks += ['-device', f'nvme-ns,drive={name},nsid={number}']
        forwards = ','.join(f'hostfwd=tcp:{ADDRESS}:{port}-:{port}' for port in (2379, 2380))
        with socket.create_server(('127.0.0.1', 0)) as server:
            self._qemu = subprocess.Popen([
                'qemu-system-x86_64', '-accel', 'tcg', '-cpu', 'Nehalem,+rdrand', '-m', '1024', '-nodefaults', '-display', 'none', '-no-reboot',
                '-kernel', self._kernel, '-append', 'root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet mitigations=off tsc=reliable no_timer_check panic=1',
                '-chardev', f'file,id=console,path={self._work}/console.log,append=on', '-serial', 'chardev:console',
                '-serial', f'tcp:127.0.0.1:{server.getsockname()[1]}',
                '-nic', f'user,model=virtio-net-pci,{forwards}', *disks], stdin=subprocess.DEVNULL)
            server.settimeout(60)
            connection = server.accept()[0]
        connection.settimeout(PATIENCE_SECONDS)
        self._port = connection.makefile('rw')
        while not self._read_line().endswith('ready'):
            pass

    def run(self, script):
        """Runs a script as root, and returns its output."""
        code, output = self.try_run(script)
        if code != 0:
            raise Failure(f'in the guest, this ended with {code}:\n{script}\n{output}')
        return output

    def try_run(self, script):
        self._port.write(base64.b64encode(script.encode()).decode() + '\n')
        self._port.flush()
        code, _, output = self._read_line().partition(' ')
        return int(code), base64.b64decode(output).decode(errors='replace')

    def copy_out(self, folder, target):
        """Copies the content of a folder of the guest, over the network since the serial port is slow."""
        target.mkdir()
        with socket.create_server(('127.0.0.1', 0)) as server:
            def unpack():
                with server.accept()[0] as connection:
                    subprocess.run(['tar', '--extract', '--directory', target], stdin=connection, check=True)
            receiver = threading.Thread(target=unpack, daemon=True)
            receiver.start()
            self.run(f'tar --create --directory {folder} . >/dev/tcp/{OUTSIDE}/{server.getsockname()[1]}')
            receiver.join()

    def cut_power(self):
        """Loses all that the guest's kernel has not passed to the disk."""
        if self._qemu:
            self._qemu.kill()
            self._qemu.wait()
            self._qemu = None

    @property
    def is_on(self):
        return self._qemu is not None and self._qemu.poll() is None

    def _read_line(self):
        line = self._port.readline()
        if not line:
            raise Failure('the guest has ended; console.log shows why')
        return line.strip()
