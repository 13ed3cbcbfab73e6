using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Google.Protobuf;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Busiest;

/// <summary>The client of a change, as it stands in the log entry. It is decoded only for reports.</summary>
/// <param name="token">The name of a named token, or empty.</param>
internal sealed class Writer(ByteString origin, string user, string token) : IEquatable<Writer>
{
    private readonly int _hash = HashCode.Combine(origin, user, token);
    private ChangeOrigin? _decoded;

    public ChangeOrigin Client => _decoded ??= WithoutRun(EntryOrigins.Decode(origin, user) with { Token = token });

    public bool Is(ByteString otherOrigin, string otherUser, string otherToken) =>
        origin.Equals(otherOrigin) && user == otherUser && token == otherToken;

    public bool Equals(Writer? other) => ReferenceEquals(this, other) || other?.Is(origin, user, token) == true;

    public override bool Equals(object? obj) => Equals(obj as Writer);

    public override int GetHashCode() => _hash;

    private static ChangeOrigin WithoutRun(ChangeOrigin client) => client with { Client = RunMark.ProgramOf(client.Client) };
}

/// <summary>A key and the client that changed it.</summary>
internal readonly record struct TallyKey(ReadOnlyMemory<byte> Key, Writer Writer)
{
    public bool Equals(TallyKey other) => Key.Span.SequenceEqual(other.Key.Span) && Writer.Equals(other.Writer);

    public override int GetHashCode()
    {
        HashCode hash = default;
        hash.AddBytes(Key.Span);
        hash.Add(Writer.GetHashCode());
        return hash.ToHashCode();
    }
}

/// <summary>Writes, their bytes, and the growth of the live bytes.</summary>
internal readonly record struct Amounts(double Writes, double Bytes, double Growth)
{
    /// <summary>Bytes that were added or freed. The deletion of a large value is small, but must not be lost.</summary>
    public double MovedBytes => Math.Max(Bytes, Math.Abs(Growth));

    public Amounts Plus(in Amounts other) => new(Writes + other.Writes, Bytes + other.Bytes, Growth + other.Growth);

    public Amounts Times(double factor) => new(Writes * factor, Bytes * factor, Growth * factor);
}

/// <param name="Counted">What was really counted for this key and client: a lower bound.</param>
/// <param name="Estimated">Also stands for pairs that were dropped, so that sums over any set of keys or clients have no bias.</param>
internal readonly record struct TallyCounts(Amounts Counted, Amounts Estimated);

/// <summary>
/// Counts changes by key and client in bounded memory. It is exact up to <see cref="Capacity"/> pairs. Beyond that it keeps each pair with
/// a probability in proportion to its writes or bytes, and scales the estimate of the kept ones up (sample and hold). A pair with more
/// than a 512th of the writes or bytes is always kept. Not thread-safe.
/// </summary>
internal sealed class WriteTally(Random random)
{
    public const int Capacity = 2048;

    /// <summary>With this many pairs expected by writes, and as many by bytes, thinning frees at least half of the capacity.</summary>
    private const int SampleSize = Capacity / 4;

    private readonly Dictionary<TallyKey, TallyCounts> _pairs = [];
    private double _writesThreshold;
    private double _bytesThreshold;

    public int Count => _pairs.Count;

    /// <summary>Counts one change. Allocates only when it starts to keep a pair, and then copies the key.</summary>
    public void AddChange(in TallyKey key, in Amounts amounts) => Add(key, new TallyCounts(amounts, amounts), copiesKey: true);

    public void AddAll(KeyValuePair<TallyKey, TallyCounts>[] pairs)
    {
        foreach ((TallyKey key, TallyCounts counts) in pairs)
        {
            Add(key, counts, copiesKey: false);
        }
    }

    public KeyValuePair<TallyKey, TallyCounts>[] ToArray() => [.. _pairs];

    public void Clear()
    {
        _pairs.Clear();
        _writesThreshold = 0;
        _bytesThreshold = 0;
    }

    private void Add(in TallyKey key, in TallyCounts added, bool copiesKey)
    {
        ref TallyCounts counts = ref CollectionsMarshal.GetValueRefOrNullRef(_pairs, key);
        if (!Unsafe.IsNullRef(ref counts))
        {
            counts = new TallyCounts(counts.Counted.Plus(added.Counted), counts.Estimated.Plus(added.Estimated));
            return;
        }

        if (_pairs.Count == Capacity)
        {
            Thin();
        }

        if (Sample(added) is { } sampled)
        {
            _pairs.Add(copiesKey ? key with { Key = key.Key.ToArray() } : key, sampled);
        }
    }

    /// <summary>Returns null for a pair that is dropped.</summary>
    private TallyCounts? Sample(in TallyCounts counts)
    {
        if (_writesThreshold == 0)
        {
            return counts;
        }

        double chance = Math.Max(counts.Estimated.Writes / _writesThreshold, counts.Estimated.MovedBytes / _bytesThreshold);
        if (chance >= 1)
        {
            return counts;
        }

        return random.NextDouble() < chance ? counts with { Estimated = counts.Estimated.Times(1 / chance) } : null;
    }

    private void Thin()
    {
        double writes = 0;
        double bytes = 0;
        foreach (TallyCounts counts in _pairs.Values)
        {
            writes += counts.Estimated.Writes;
            bytes += counts.Estimated.MovedBytes;
        }

        _writesThreshold = writes / SampleSize;
        _bytesThreshold = bytes / SampleSize;
        foreach ((TallyKey key, TallyCounts counts) in _pairs)
        {
            // Neither of these ends the enumeration of a dictionary.
            if (Sample(counts) is { } sampled)
            {
                CollectionsMarshal.GetValueRefOrNullRef(_pairs, key) = sampled;
            }
            else
            {
                _pairs.Remove(key);
            }
        }
    }
}
