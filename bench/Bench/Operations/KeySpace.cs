namespace WebEtcd.Bench.Operations;

/// <summary>The keys and the value of a load. Keys look like <c>bench/000…042</c> and all have the same length.</summary>
internal sealed class KeySpace
{
    /// <summary>Minimum size of a key. Every key number fits into this number of digits.</summary>
    public const int MinimumKeySize = 10;

    private static ReadOnlySpan<byte> Prefix => "bench/"u8;

    private readonly bool _sequential;
    private long _lastNumber = -1;

    /// <param name="keySize">Size of a key in bytes, at least <see cref="MinimumKeySize"/>.</param>
    /// <param name="sequential">Whether keys are used in order, so that each key is used, instead of at random.</param>
    public KeySpace(int keySize, int valueSize, int keys, bool sequential)
    {
        KeySize = keySize;
        Keys = keys;
        _sequential = sequential;
        Value = new byte[valueSize];
        var random = new Random(20240817);
        for (int i = 0; i < Value.Length; i++)
        {
            Value[i] = (byte)('a' + random.Next(26));
        }
    }

    public int KeySize { get; }

    public int Keys { get; }

    public byte[] Value { get; }

    /// <summary>The size of all keys and their values.</summary>
    public long TotalBytes => (long)Keys * (KeySize + Value.Length);

    public long Next(Random random) => _sequential ? Interlocked.Increment(ref _lastNumber) % Keys : random.NextInt64(Keys);

    /// <summary>Writes the key with this number, which fills <paramref name="destination"/>.</summary>
    public static void WriteKey(Span<byte> destination, long number)
    {
        destination.Fill((byte)'0');
        for (int i = destination.Length - 1; number > 0; i--, number /= 10)
        {
            destination[i] = (byte)('0' + (number % 10));
        }
        if (destination.Length >= MinimumKeySize + Prefix.Length)
        {
            Prefix.CopyTo(destination);
        }
    }

    /// <summary>The first key of the range that contains all keys.</summary>
    public byte[] FirstKey()
    {
        byte[] key = new byte[KeySize];
        WriteKey(key, 0);
        return key;
    }

    /// <summary>The end of the range that contains all keys.</summary>
    public byte[] RangeEnd()
    {
        byte[] key = new byte[KeySize];
        key.AsSpan().Fill((byte)'9');
        if (key.Length >= MinimumKeySize + Prefix.Length)
        {
            Prefix.CopyTo(key);
        }
        return [.. key, 0];
    }
}
