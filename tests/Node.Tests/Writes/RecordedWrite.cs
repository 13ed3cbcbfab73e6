using Grpc.Core;
using Grpc.Net.Client;
using WebEtcd.Node.Standby;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Writes;

/// <summary>A write that has succeeded, and what the store shows of it.</summary>
/// <param name="Keys">The keys that were put or deleted, in order.</param>
/// <param name="LiveWatchers">What watchers have got that were open during the write, by their flag <c>fragment</c>.</param>
internal sealed record RecordedWrite(
    WriteScene Scene, WriteAnswer Answer, long FirstRevision, long LastRevision, string[] Keys, Dictionary<bool, WatchResult> LiveWatchers)
{
    /// <summary>Put after the write. A reader that has seen it has missed nothing.</summary>
    public const string EndName = "end";

    public static async Task<RecordedWrite> MakeAsync(WriteScene scene, Way way)
    {
        Write write = await way.PrepareAsync(scene);
        Dictionary<string, long> before = scene.ReadKeys();
        long first = scene.Member.Machine.Kv.CurrentRevision + 1;
        Task<WatchResult> whole = await WatchAsync(scene, startRevision: 0, isFragmented: false);
        Task<WatchResult> fragmented = await WatchAsync(scene, startRevision: 0, isFragmented: true);

        WriteAnswer answer = await write();

        long last = scene.Member.Machine.Kv.CurrentRevision;
        Dictionary<string, long> after = scene.ReadKeys();
        await scene.PutAsync(scene.Folder, [(EndName, "")]);
        Dictionary<bool, WatchResult> watchers = new() { [false] = await whole, [true] = await fragmented };
        answer.AssertRefusal(null);
        IEnumerable<string> changed = before.Keys.Union(after.Keys)
            .Where(key => before.GetValueOrDefault(key) != after.GetValueOrDefault(key));
        string[] keys = [.. changed.Order(StringComparer.Ordinal)];
        Assert.Equal(
            scene.Shape.Old.Select(key => scene.Target + key.Name),
            keys.Where(key => key.StartsWith(scene.Target, StringComparison.Ordinal)));
        return new RecordedWrite(scene, answer, first, last, keys, watchers);
    }

    /// <summary>Watches with previous values, through a gRPC client with default limits. Returns when the watcher exists.</summary>
    public static async Task<Task<WatchResult>> WatchAsync(WriteScene scene, long startRevision, bool isFragmented)
    {
        RangeRequest range = WriteScene.RangeOf(scene.Folder);
        var watch = new WatchCreateRequest
        {
            Key = range.Key,
            RangeEnd = range.RangeEnd,
            PrevKv = true,
            StartRevision = startRevision,
            Fragment = isFragmented,
        };
        TaskCompletionSource created = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<WatchResult> result = ReadAsync(scene, watch, created);
        await Task.WhenAny(created.Task, result);
        return result;
    }

    private static async Task<WatchResult> ReadAsync(WriteScene scene, WatchCreateRequest watch, TaskCompletionSource created)
    {
        using var channel = GrpcChannel.ForAddress(
            scene.Member.Url,
            new GrpcChannelOptions { HttpHandler = new SocketsHttpHandler { UseProxy = false }, DisposeHttpClient = true });
        using var deadline = new CancellationTokenSource(Patience.Long);
        var options = new CallOptions(new Metadata { { "token", scene.Member.Alice.Token! } }, cancellationToken: deadline.Token);
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call =
            channel.CreateCallInvoker().AsyncDuplexStreamingCall(SourceMethods.Watch, null, options);
        List<string> keys = [];
        try
        {
            await call.RequestStream.WriteAsync(new WatchRequest { CreateRequest = watch });
            await foreach (WatchResponse response in call.ResponseStream.ReadAllAsync())
            {
                created.TrySetResult();
                keys.AddRange(response.Events.Select(change => change.Kv.Key.ToStringUtf8()));
                if (keys.Remove(scene.Folder + EndName))
                {
                    return new WatchResult([.. keys.Order(StringComparer.Ordinal)], Failure: null);
                }
            }

            return new WatchResult([], "The stream has ended.");
        }
        catch (RpcException error)
        {
            return new WatchResult([], error.Status.Detail);
        }
    }
}

/// <param name="Keys">The key of each event, in order.</param>
internal sealed record WatchResult(string[] Keys, string? Failure);
