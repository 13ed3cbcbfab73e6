using System.Security.Cryptography;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Metrics;
using WebEtcd.StateMachine;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Restores;

/// <summary><c>snapshot download --at</c>: restores a moment into a temporary directory, and takes a full backup of that.</summary>
internal static class MomentExport
{
    /// <param name="output">An empty file. It gets the backup with its hash, and with the revisions of the old cluster.</param>
    public static async Task<RestoreResult> WriteAsync(Restorer restorer, RestoreRequest request, ScratchFiles scratch, IDiskFile output)
    {
        string directory = scratch.NewPath();
        var target = new RestoreTarget(RestoreDirectory.OptionsOfCopy(directory), new PhysicalDisk(), new Storage.StorageOptions { DataDirectory = directory });
        try
        {
            RestoreResult result = await restorer.RestoreAsync(request with { Bump = 0 }, target, CancellationToken.None);
            WriteBackup(target, output);
            return result;
        }
        finally
        {
            if (Directory.Exists(directory))
            {
                Directory.Delete(directory, recursive: true);
            }
        }
    }

    private static void WriteBackup(RestoreTarget source, IDiskFile output)
    {
        using var storage = NodeStorage.Open(source.Storage, source.Disk, TimeProvider.System, new DeferredStorageObserver(new NodeMeters()));
        var machine = new EtcdStateMachine(StateMachineOptions.CreateOffline(), storage.Revisions);
        storage.RestoreInto(machine, nowMs: 0);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        long length = 0;
        new BackupWriter(machine.DescribeTables(), machine.Kv.OpenHistory()).Write(bytes =>
        {
            hash.AppendData(bytes);
            output.Write(length, bytes);
            length += bytes.Length;
        });
        output.Write(length, hash.GetHashAndReset());
    }
}
