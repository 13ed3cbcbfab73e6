using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Differential.Streams;

namespace WebEtcd.SystemTests.Differential.Operations;

/// <summary>
/// A watch over the history up to now. It ends with the event of a key that is written for it. The responses are compared one by one, unless the
/// history is so long that a server may cut it.
/// </summary>
internal sealed class WatchOperation(WatchCreateRequest create) : IOperation
{
    private const int MaxUncutRevisions = 200;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);
    private static readonly ByteString Last = ByteString.CopyFrom(0xff, 0xff);

    public string Name => $"watch {create}";

    public async Task<string> RunAsync(Server server)
    {
        await server.Grpc.PutAsync(new PutRequest { Key = Last }, Patience);
        Answer<DeleteRangeResponse> deleted = await server.Grpc.DeleteAsync(new DeleteRangeRequest { Key = Last }, Patience);
        long end = deleted.Value.Header.Revision - (create.Filters.Contains(WatchCreateRequest.Types.FilterType.Nodelete) ? 1 : 0);

        // A watch that begins in the future would never end.
        WatchCreateRequest request = create.Clone();
        request.StartRevision = Math.Min(create.StartRevision, deleted.Value.Header.Revision - 1);
        using var patience = new CancellationTokenSource(Patience);
        using EtcdStream stream = server.Grpc.Open("etcdserverpb.Watch/Watch", patience.Token);
        StreamDifference? allowed = end - request.StartRevision > MaxUncutRevisions ? StreamDifference.History : null;
        List<IMessage> seen = [];
        try
        {
            await stream.SendAsync(new WatchRequest { CreateRequest = request });
            while (await stream.ReceiveAsync(WatchResponse.Parser) is { } response)
            {
                seen.Add(response);
                if (response.Canceled || response.Events.Any(item => item.Kv.ModRevision == end))
                {
                    return Transcript.Of(server, seen, allowed);
                }
            }

            return $"{Transcript.Of(server, seen, allowed)}\n{await stream.StatusAsync()}";
        }
        catch (OperationCanceledException)
        {
            return $"{Transcript.Of(server, seen, allowed)}\nno end in time";
        }
    }
}
