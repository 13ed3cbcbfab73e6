using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// The number of live keys, and a sum over the newest change of each, in any order. A checkpoint stores it, so that a rebuilt index proves that
/// no record of a live key is lost or stale. The computation is part of the file format.
/// </summary>
internal readonly record struct KeyDigest(ulong Count, ulong Sum)
{
    public static KeyDigest operator +(KeyDigest left, KeyDigest right) => new(left.Count + right.Count, left.Sum + right.Sum);

    public static KeyDigest operator -(KeyDigest left, KeyDigest right) => new(left.Count - right.Count, left.Sum - right.Sum);

    public static KeyDigest Of(LiveKeys stored) => new(stored.Count, stored.Sum);

    /// <summary>The share of a key whose newest change this is.</summary>
    public static KeyDigest Of(ReadOnlySpan<byte> key, in KeptRevision newest)
    {
        if (newest.IsTombstone)
        {
            return default;
        }

        ulong content = ((ulong)Crc32C.Compute(key) << 32) | (uint)newest.ValueBytes(key.Length);
        return new KeyDigest(1, Mix(Mix(Mix(content) + (ulong)newest.Main) + (ulong)newest.Sub));
    }

    public LiveKeys ToMessage() => new() { Count = Count, Sum = Sum };

    /// <summary>The finalizer of SplitMix64. Without it, the revisions of two stale keys could cancel each other in the sum.</summary>
    private static ulong Mix(ulong value)
    {
        value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9;
        value = (value ^ (value >> 27)) * 0x94D049BB133111EB;
        return value ^ (value >> 31);
    }
}

/// <summary>The records of a revision store are not those that the tables of its checkpoint describe.</summary>
public sealed class StoreMismatchException(string message) : InvalidOperationException(message);
