using System.Diagnostics;
using System.Net;
using WebEtcd.Bench.Compare;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.Scenarios;

/// <summary>Takes and restores backups.</summary>
internal static class Backups
{
    private const string SnapshotPath = "/etcdserverpb.Maintenance/Snapshot";

    /// <summary>Receives a backup without storing it.</summary>
    /// <exception cref="IOException">The backup is smaller than <paramref name="minimumBytes"/>.</exception>
    public static async Task ReceiveAsync(DnsEndPoint server, long minimumBytes)
    {
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(server);
        long bytes = 0;
        await caller.CallAsync(SnapshotPath, [], part => bytes += part.Length);
        if (bytes < minimumBytes)
        {
            throw new IOException($"a backup of {minimumBytes} bytes of keys and values has only {bytes} bytes");
        }
    }

    public static async Task SaveAsync(DnsEndPoint server, string path)
    {
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(server);
        await using FileStream file = File.Create(path);
        await caller.CallAsync(SnapshotPath, [], part => file.Write(SnapshotResponse.Parser.ParseFrom(part).Blob.Span));
        file.Flush(flushToDisk: true);
    }

    /// <summary>Makes the data directory of a single member. For etcd, the <c>etcdutl</c> beside it does that.</summary>
    /// <exception cref="IOException">The restore failed.</exception>
    public static async Task RestoreAsync(ServerCommand system, string backupFile, string dataDirectory)
    {
        ServerCommand tool = Path.GetFileName(system.Path) == "etcd" ? system with { Path = system.Path + "utl" } : system;
        ProcessStartInfo start = tool.StartInfo("snapshot", "restore", backupFile, "--data-dir", dataDirectory, "--name", "bench0", "--initial-cluster", "bench0=http://localhost:2380");
        ProcessTextOutput run = File.Exists(tool.Path) ? await Process.RunAndCaptureTextAsync(start) : throw new IOException($"cannot start {tool.Path}");
        if (run.ExitStatus.ExitCode is not 0 and var code)
        {
            throw new IOException($"the restore of {system.Name} ended with code {code}:\n{run.StandardOutput}{run.StandardError}");
        }
    }
}
