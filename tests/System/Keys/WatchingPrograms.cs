using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Keys;

/// <summary>
/// Twelve gRPC clients that watch one folder, spread over the members. Eleven read. The last one reads nothing until <see cref="Resume"/>,
/// and its buffers are full.
/// </summary>
internal sealed class WatchingPrograms : IAsyncDisposable
{
    public const int Count = 12;
    public const string Folder = "config/";
    public const string ReadingProgram = "shop/1.4";
    public const string StalledProgram = "billing/2.0";

    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _resumed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<Task> _readers = [];

    /// <summary>The member that serves the stalled client.</summary>
    public static ClusterMember StalledOn(ServerCluster cluster) => cluster.Members[(Count - 1) % cluster.Members.Count];

    public static async Task<WatchingPrograms> StartAsync(ServerCluster cluster)
    {
        var programs = new WatchingPrograms();
        for (int i = 0; i < Count; i++)
        {
            await programs.AddAsync(cluster.Members[i % cluster.Members.Count], isStalled: i == Count - 1);
        }

        // The value is larger than the window of an HTTP/2 stream.
        using KeysClient client = new(cluster.Members[0].Ports.ClientUrl);
        (await client.PutAsync($"/keys/{Folder}large", new string('v', 512 * 1024))).Ok();
        return programs;
    }

    public void Resume() => _resumed.TrySetResult();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_readers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task AddAsync(ClusterMember member, bool isStalled)
    {
        var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task reader = ReadAsync(member, isStalled, created);
        _readers.Add(reader);
        await await Task.WhenAny(created.Task, reader).WaitAsync(Eventually.Deadline);
    }

    private async Task ReadAsync(ClusterMember member, bool isStalled, TaskCompletionSource created)
    {
        using var client = new EtcdClient(member.Ports.ClientUrl);
        client.SendUserAgent(isStalled ? StalledProgram : ReadingProgram);
        using EtcdStream stream = client.Open("etcdserverpb.Watch/Watch", _stop.Token);
        var create = new WatchCreateRequest { Key = ByteString.CopyFromUtf8(Folder), RangeEnd = ByteString.CopyFromUtf8("config0") };
        await stream.SendAsync(new WatchRequest { CreateRequest = create });
        Assert.True(await stream.ReceiveAsync(WatchResponse.Parser) is { Created: true, Canceled: false });
        created.SetResult();
        if (isStalled)
        {
            await _resumed.Task.WaitAsync(_stop.Token);
        }

        while (await stream.ReceiveAsync(WatchResponse.Parser) is not null)
        {
            // The events are only read.
        }
    }
}
