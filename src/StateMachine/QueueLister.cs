using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Lease;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine;

/// <summary>
/// Lists the queues of locks and elections. As in etcd, the order of a queue depends on all keys below its name. So a queue is listed only for callers who may
/// read all these keys.
/// </summary>
internal sealed class QueueLister(MvccStore kv, Lessor leases, AuthState access, AuthIdentity caller)
{
    /// <summary>Maximum number of keys in a queue whose places are listed. For a longer queue, only the length is returned.</summary>
    public const int MaxQueueKeys = 5000;

    private const int MaxQueues = 100;
    private const int MaxPlaces = 100;
    private const int NamesAtOnce = 256;

    /// <summary>A page ends early when its queues have this many keys in total.</summary>
    private const int MaxPageKeys = 10_000;

    private static readonly ByteString Zero = ByteString.CopyFrom(0);

    private readonly Dictionary<long, bool> _revocable = [];

    /// <exception cref="EtcdException">The query is invalid.</exception>
    public QueuePage List(QueueQuery query)
    {
        RequireInRange("limit", query.Limit, MaxQueues);
        RequireInRange("places", query.Places, MaxPlaces);
        List<KeyQueue> queues = [];
        byte[]? next = null;
        long keys = 0;
        foreach (ByteString name in ReadableNames(query))
        {
            if (queues.Count == query.Limit || keys >= MaxPageKeys)
            {
                next = name.ToByteArray();
                break;
            }

            if (Read(name, query.Places) is { } queue)
            {
                queues.Add(queue);
                keys += queue.Places.Count == 0 ? 0 : queue.Count;
            }
        }

        return new QueuePage(queues, next, access.CheckRead(caller, Zero, Zero) is null);
    }

    private static void RequireInRange(string name, int value, int maximum)
    {
        if (value < 1 || value > maximum)
        {
            throw new EtcdException(StatusCode.InvalidArgument, $"{name} is {value}: it is 1 to {maximum}");
        }
    }

    private IEnumerable<ByteString> ReadableNames(QueueQuery query)
    {
        var from = ByteString.CopyFrom(query.From is { } firstName && firstName.AsSpan().SequenceCompareTo(query.Prefix.Span) > 0 ? firstName : query.Prefix.Span);
        while (true)
        {
            IReadOnlyList<ByteString> names = leases.QueueNamesFrom(from, NamesAtOnce);
            foreach (ByteString name in names)
            {
                if (!name.Span.StartsWith(query.Prefix.Span))
                {
                    yield break;
                }

                (ByteString start, ByteString end) = RangeOf(name);
                if (access.CheckRead(caller, start, end) is null)
                {
                    yield return name;
                }
            }

            if (names.Count < NamesAtOnce)
            {
                yield break;
            }

            from = ByteString.CopyFrom([.. names[^1].Span, 0]);
        }
    }

    private static (ByteString Start, ByteString End) RangeOf(ByteString name)
    {
        byte[] prefix = QueueKey.PrefixOf(name.Span);
        return (ByteString.CopyFrom(prefix), ByteString.CopyFrom(KeyRange.EndOfPrefix(prefix)));
    }

    private KeyQueue? Read(ByteString name, int maximum)
    {
        (ByteString start, ByteString end) = RangeOf(name);
        RangeRequest request = new() { Key = start, RangeEnd = end, KeysOnly = true, MayOmitLeases = true, Limit = MaxQueueKeys + 1 };
        RangeResponse range = kv.Reader.Read(request);
        if (range.Count > MaxQueueKeys)
        {
            return new KeyQueue(name.ToByteArray(), [], range.Count, false);
        }

        // The same order as in etcd, where the lowest create revision holds the lock.
        List<QueuePlace> places = [];
        foreach (KeyValue key in range.Kvs.OrderBy(static key => key.CreateRevision))
        {
            if (places.Count == maximum)
            {
                break;
            }

            if (ReadPlace(key, name) is { } place)
            {
                places.Add(place);
            }
        }

        // All keys may have been deleted between the two reads.
        return places.Count == 0 ? null : new KeyQueue(name.ToByteArray(), places, range.Count, MayRevoke(places[0].Lease));
    }

    /// <summary>Returns null if the key was deleted or created again meanwhile.</summary>
    private QueuePlace? ReadPlace(KeyValue key, ByteString name)
    {
        if (kv.Reader.Read(new RangeRequest { Key = key.Key }).Kvs is not [{ } found] || found.CreateRevision != key.CreateRevision)
        {
            return null;
        }

        bool isCandidate = QueueKey.TryName(found.Key.Span, found.Lease, out ReadOnlySpan<byte> queueName) && queueName.SequenceEqual(name.Span);
        byte[] value = found.Value.Span[..Math.Min(found.Value.Length, PreviewQuery.MaxValueBytes)].ToArray();
        return new QueuePlace(found.Key.ToByteArray(), found.Lease, isCandidate, found.CreateRevision, value, found.Value.Length);
    }

    /// <summary>Whether the caller may revoke a lease. Checked once for each lease, because it may have many keys and be in many queues.</summary>
    private bool MayRevoke(long lease)
    {
        if (lease == 0 || access.CheckRoot(caller) is null)
        {
            return lease != 0;
        }

        if (!_revocable.TryGetValue(lease, out bool mayRevoke))
        {
            mayRevoke = new RequestPermissions(access, leases, caller).CheckRevocation(lease) is null;
            _revocable.Add(lease, mayRevoke);
        }

        return mayRevoke;
    }
}
