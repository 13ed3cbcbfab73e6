using Google.Protobuf;

namespace WebEtcd.StateMachine.Lease;

/// <summary>
/// Two keys between which all keys of a lease lie, both included. They only spare the check of each key's permission, so they may differ
/// between members. Guarded by the lessor's lock.
/// </summary>
internal sealed class KeyBounds
{
    /// <summary>Smaller leases are checked quickly without bounds, and take no memory for them.</summary>
    public const int MinKeys = 16;

    /// <summary>No share counts the name of a deleted key, so only a short one stays as a bound.</summary>
    private const int MaxDeletedKeyBytes = 512;

    /// <param name="keys">At least one.</param>
    public KeyBounds(HashSet<ByteString> keys)
    {
        First = Last = keys.First();
        foreach (ByteString key in keys)
        {
            Add(key);
        }
    }

    public ByteString First { get; private set; }

    public ByteString Last { get; private set; }

    /// <summary>False after a bound has left the lease: narrower bounds may then exist.</summary>
    public bool AreTight { get; private set; } = true;

    public void Add(ByteString key)
    {
        if (key.Span.SequenceCompareTo(First.Span) < 0)
        {
            First = key;
        }
        else if (key.Span.SequenceCompareTo(Last.Span) > 0)
        {
            Last = key;
        }
    }

    /// <summary>Returns false if the bounds must be dropped.</summary>
    public bool Remove(ByteString key)
    {
        if (key != First && key != Last)
        {
            return true;
        }

        AreTight = false;
        return key.Length <= MaxDeletedKeyBytes;
    }
}
