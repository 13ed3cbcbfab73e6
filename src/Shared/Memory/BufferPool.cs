using System.Buffers;
using System.Numerics;

namespace WebEtcd.Shared.Memory;

/// <summary>
/// Reuses byte arrays, and limits the memory of the large ones that are idle. The runtime's pool keeps dozens of each size for each
/// processor, whatever the memory limit is. It serves the small arrays, and all arrays while no limit is set. Thread-safe.
/// </summary>
public sealed class BufferPool : ArrayPool<byte>
{
    private const int MaxSmallBytes = 16 << 10;
    private const int MaxPooledBytes = 1 << 30;

    /// <summary>By the binary logarithm of the length.</summary>
    private readonly Stack<byte[]>[] _idle = [.. Enumerable.Range(0, 31).Select(static _ => new Stack<byte[]>())];
    private readonly Lock _gate = new();
    private long _maxIdleBytes;
    private long _idleBytes;

    public static BufferPool OfProcess { get; } = new();

    public long IdleBytes => Volatile.Read(ref _idleBytes);

    public void Limit(MemoryBudget budget) => Limit(budget.LimitBytes == 0 ? 0 : budget.Of(Ceilings.IdleBuffers));

    /// <param name="maxIdleBytes">0 for no limit.</param>
    public void Limit(long maxIdleBytes)
    {
        lock (_gate)
        {
            Volatile.Write(ref _maxIdleBytes, maxIdleBytes);
            DropUntil(maxIdleBytes);
        }
    }

    public override byte[] Rent(int minimumLength)
    {
        if (!IsOwn(minimumLength))
        {
            return Shared.Rent(minimumLength);
        }

        int length = (int)BitOperations.RoundUpToPowerOf2((uint)minimumLength);
        lock (_gate)
        {
            if (_idle[BitOperations.Log2((uint)length)].TryPop(out byte[]? array))
            {
                _idleBytes -= length;
                return array;
            }
        }

        return GC.AllocateUninitializedArray<byte>(length);
    }

    public override void Return(byte[] array, bool clearArray = false)
    {
        ArgumentNullException.ThrowIfNull(array);
        if (!IsOwn(array.Length) || !BitOperations.IsPow2(array.Length))
        {
            Shared.Return(array, clearArray);
            return;
        }

        if (clearArray)
        {
            Array.Clear(array);
        }

        lock (_gate)
        {
            if (array.Length <= _maxIdleBytes)
            {
                // The sizes of an earlier load must not keep those of the current one out.
                DropUntil(_maxIdleBytes - array.Length);
                _idle[BitOperations.Log2((uint)array.Length)].Push(array);
                _idleBytes += array.Length;
            }
        }
    }

    private bool IsOwn(int length) => length is > MaxSmallBytes and <= MaxPooledBytes && Volatile.Read(ref _maxIdleBytes) > 0;

    /// <summary>Drops arrays of the size that holds the most memory.</summary>
    private void DropUntil(long bytes)
    {
        while (_idleBytes > bytes)
        {
            int most = 0;
            for (int bits = 1; bits < _idle.Length; bits++)
            {
                most = (long)_idle[bits].Count << bits > (long)_idle[most].Count << most ? bits : most;
            }

            _idleBytes -= _idle[most].Pop().Length;
        }
    }
}
