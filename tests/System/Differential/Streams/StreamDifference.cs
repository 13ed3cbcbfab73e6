using Google.Protobuf;
using WebEtcd.Shared.Protos;

namespace WebEtcd.SystemTests.Differential.Streams;

/// <summary>A way in which the messages of a stream may differ from etcd's. The manual has the same list.</summary>
/// <param name="Topic">The first cell of its row in the manual.</param>
/// <param name="Remove">Removes the difference from the messages of either server.</param>
internal sealed record StreamDifference(string Topic, Func<List<IMessage>, List<IMessage>> Remove)
{
    public static readonly StreamDifference History = new("responses from history", messages => Join(messages, static _ => true));

    public static readonly StreamDifference LiveEvents = new("live events of separate writes", messages => Join(messages, static _ => true));

    public static readonly StreamDifference Fragments = new("the size of fragments", messages => Join(messages, static last => last.Fragment));

    public static readonly StreamDifference EarlyProgress = new(
        "a progress request just after a watch from history is created",
        messages => [.. messages.Where(message => message is not WatchResponse { Events.Count: 0, Created: false, Canceled: false })]);

    public static readonly StreamDifference SecondCancellation = new(
        "canceling a watcher that a compaction has already canceled",
        messages => [.. messages.Where(message => message is not WatchResponse { Canceled: true, Created: false, CompactRevision: 0 })]);

    public static readonly StreamDifference SnapshotContent = new("the content of a snapshot stream", ShapeOfSnapshot);

    public static IReadOnlyList<StreamDifference> All { get; } = [History, LiveEvents, Fragments, EarlyProgress, SecondCancellation, SnapshotContent];

    /// <summary>Appends the events of each response to the one before, which takes its header too.</summary>
    private static List<IMessage> Join(List<IMessage> messages, Func<WatchResponse, bool> continues)
    {
        List<IMessage> joined = [];
        foreach (IMessage message in messages)
        {
            if (message is WatchResponse { Events.Count: > 0 } next
                && joined is [.., WatchResponse { Events.Count: > 0 } last]
                && last.WatchId == next.WatchId
                && continues(last))
            {
                joined[^1] = new WatchResponse(last) { Header = next.Header, Fragment = next.Fragment, Events = { next.Events } };
            }
            else
            {
                joined.Add(message);
            }
        }

        return joined;
    }

    /// <summary>Keeps the first chunk, the last chunk of the file and the hash. Their content is replaced by zeros.</summary>
    private static List<IMessage> ShapeOfSnapshot(List<IMessage> messages)
    {
        SnapshotResponse[] chunks = [.. messages.Cast<SnapshotResponse>()];
        Assert.All(chunks[..^2], chunk => Assert.Equal(chunks[0].Blob.Length, chunk.Blob.Length));
        Assert.InRange(chunks[^2].Blob.Length, 1, chunks[0].Blob.Length);
        for (int i = 0; i < chunks.Length - 1; i++)
        {
            Assert.Equal(chunks[(i + 1)..^1].Sum(chunk => chunk.Blob.Length), (long)chunks[i].RemainingBytes);
        }

        return
        [
            new SnapshotResponse(chunks[0]) { Blob = ByteString.CopyFrom(new byte[chunks[0].Blob.Length]), RemainingBytes = 0 },
            new SnapshotResponse(chunks[^2]) { Blob = ByteString.Empty },
            new SnapshotResponse(chunks[^1]) { Blob = ByteString.CopyFrom(new byte[chunks[^1].Blob.Length]) },
        ];
    }
}
