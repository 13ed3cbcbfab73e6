using WebEtcd.Shared.Errors;

namespace WebEtcd.Shared.Services;

/// <summary>Lists the holders and waiting clients of etcd's locks and elections for the dashboard, without a search through all leases.</summary>
public interface IQueueBrowserService
{
    /// <summary>Lists the current queues whose keys the caller may read, ordered by name.</summary>
    /// <exception cref="EtcdException">The caller is unknown, or the query is invalid.</exception>
    ValueTask<QueuePage> ListAsync(QueueQuery query, CallContext context);
}

/// <summary>Selects queues.</summary>
/// <param name="Prefix">Prefix of the queues' names; empty for all queues.</param>
/// <param name="From"><see cref="QueuePage.Next"/> of the previous page; null for the first page.</param>
/// <param name="Limit">Maximum number of queues on the page, 1 to 100.</param>
/// <param name="Places">Maximum number of keys for each queue, 1 to 100.</param>
public sealed record QueueQuery(ReadOnlyMemory<byte> Prefix, byte[]? From, int Limit, int Places);

/// <summary>A page of queues.</summary>
/// <param name="Queues">The queues, ordered by name.</param>
/// <param name="Next">Name of the first queue on the next page; null on the last page.</param>
/// <param name="SeesAll">True if the caller may read all keys, so that no queue is missing.</param>
public sealed record QueuePage(IReadOnlyList<KeyQueue> Queues, byte[]? Next, bool SeesAll);

/// <summary>A lock or an election: the keys below one name, in the order in which they were created.</summary>
/// <param name="Name">Name of the lock or the election, without the slash at the end.</param>
/// <param name="Places">The holder, followed by the first waiting keys. Empty if there are too many keys to sort.</param>
/// <param name="Count">Number of keys below the name.</param>
/// <param name="MayRelease">Whether the caller may revoke the holder's lease, which deletes all keys of that lease.</param>
public sealed record KeyQueue(byte[] Name, IReadOnlyList<QueuePlace> Places, long Count, bool MayRelease);

/// <summary>A key in a queue.</summary>
/// <param name="Key">The whole key.</param>
/// <param name="Lease">Lease of the key; 0 for none.</param>
/// <param name="IsCandidate">False if the key does not have the form of a lock or election key. Such a key never gets the lock, but the keys after it still
/// wait for it.</param>
/// <param name="CreateRevision">Determines the order of the queue; the key with the lowest revision is first.</param>
/// <param name="Value">The first <see cref="PreviewQuery.MaxValueBytes"/> bytes of the value. Pages judge its secrets by them, and show fewer.</param>
/// <param name="ValueBytes">Length of the whole value.</param>
public sealed record QueuePlace(byte[] Key, long Lease, bool IsCandidate, long CreateRevision, byte[] Value, long ValueBytes)
{
    /// <summary>Maximum number of bytes of a value that are returned, because a page shows the value in one line.</summary>
    public const int ValueBytesShown = 160;
}
