using System.Net;
using WebEtcd.SystemTests.Durability;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Refusals;

/// <summary>On a full disk, the server refuses writes, answers reads, and keeps all acknowledged writes.</summary>
public sealed class FullDiskTests
{
    private const int DiskMiB = 400;
    private const int BallastChunkBytes = 1 << 20;

    [Fact]
    public async Task A_full_disk_loses_no_acknowledged_write()
    {
        Assert.SkipUnless(Environment.UserName == "root" && OperatingSystem.IsLinux(), "a small file system of its own needs root");
        using var directory = new TestDirectory();
        string mountPoint = directory["disk"];
        Directory.CreateDirectory(mountPoint);
        CommandRun mounted = await CommandRun.OfAsync("mount", ["-t", "tmpfs", "-o", $"size={DiskMiB}m", "tmpfs", mountPoint]);
        Assert.SkipUnless(mounted.ExitCode == 0, $"no small file system can be mounted here: {mounted.Errors}");
        try
        {
            await FillAndRecoverAsync(mountPoint);
        }
        finally
        {
            await CommandRun.OfAsync("umount", ["-l", mountPoint]);
        }
    }

    private static async Task FillAndRecoverAsync(string disk)
    {
        string data = Path.Combine(disk, "data");
        string ballast = Path.Combine(disk, "ballast");
        var acknowledged = new Dictionary<string, string>();
        await using (ServerNode node = await ServerNode.StartAsync(ServerProgram.Target(), data))
        {
            var client = new StoreClient(node.Http);
            await client.PutAsync("torture/0", "before");
            acknowledged["torture/0"] = "before";
            FillUp(ballast);
            HttpRequestException refusal = await Assert.ThrowsAsync<HttpRequestException>(() => WriteUntilRefusedAsync(client, acknowledged));

            // The gateway answers "database space exceeded" with this status.
            Assert.Equal(HttpStatusCode.TooManyRequests, refusal.StatusCode);
            Assert.Equal("before", Assert.Single((await client.ListAsync("torture/0")).Keys).Value);
        }
        File.Delete(ballast);
        await using ServerNode again = await ServerNode.StartAsync(ServerProgram.Target(), data);
        (IReadOnlyList<StoredKey>? keys, long _) = await new StoreClient(again.Http).ListAsync("torture/");
        var stored = keys.ToDictionary(kv => kv.Key, kv => kv.Value);
        string[] lost = acknowledged.Where(kv => stored.GetValueOrDefault(kv.Key) != kv.Value).Select(kv => kv.Key).ToArray();
        Assert.True(lost.Length == 0, $"{lost.Length} of {acknowledged.Count} acknowledged writes are lost: {string.Join(", ", lost.Take(10))}");
    }

    /// <summary>Writes until a write fails. The disk is full, so only the pre-allocated space of the log is left.</summary>
    private static async Task WriteUntilRefusedAsync(StoreClient client, Dictionary<string, string> acknowledged)
    {
        const int MoreThanTheDiskHolds = 2 * DiskMiB;
        for (int i = 1; i < MoreThanTheDiskHolds; i++)
        {
            string value = $"{i} {new string('v', 1 << 20)}";
            await client.PutAsync($"torture/{i}", value);
            acknowledged[$"torture/{i}"] = value;
        }
    }

    private static void FillUp(string path)
    {
        using var file = new FileStream(path, FileMode.Create, FileAccess.Write, FileShare.None, 0);
        byte[] chunk = new byte[BallastChunkBytes];
        try
        {
            while (true)
            {
                file.Write(chunk);
            }
        }
        catch (IOException)
        {
            // The disk is full, as intended.
        }
    }
}
