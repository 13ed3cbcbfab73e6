using WebEtcd.Shared.Memory;

namespace WebEtcd.Shared.Tests.Memory;

public sealed class BufferPoolTests
{
    private const int MiB = 1 << 20;

    private readonly BufferPool _pool = new();

    public BufferPoolTests() => _pool.Limit(4 * MiB);

    [Fact]
    public void A_large_array_is_given_out_again_but_only_once()
    {
        byte[] array = _pool.Rent(1_000_000);
        _pool.Return(array);
        Assert.Same(array, _pool.Rent(600_000));
        Assert.NotSame(array, _pool.Rent(600_000));
        Assert.Equal(0, _pool.IdleBytes);
    }

    [Fact]
    public void Idle_arrays_of_any_sizes_stay_within_the_limit()
    {
        var random = new Random(1);
        int[] lengths = [.. Enumerable.Range(0, 60).Select(_ => random.Next(1 << random.Next(24)))];
        byte[][] arrays = [.. lengths.Select(_pool.Rent)];
        Assert.All(lengths.Zip(arrays), pair => Assert.True(pair.Second.Length >= pair.First));
        foreach (byte[] array in arrays)
        {
            _pool.Return(array);
            Assert.InRange(_pool.IdleBytes, 0, 4 * MiB);
        }

        _pool.Return(_pool.Rent(2 * MiB));
        _pool.Limit(MiB);
        Assert.InRange(_pool.IdleBytes, 0, MiB);
    }

    [Fact]
    public void A_full_pool_makes_room_for_another_size()
    {
        Array.ForEach([.. Enumerable.Range(0, 4).Select(_ => _pool.Rent(MiB))], array => _pool.Return(array));
        byte[] other = _pool.Rent(MiB / 4);
        _pool.Return(other);
        Assert.Same(other, _pool.Rent(MiB / 4));
    }

    [Fact]
    public void Arrays_may_be_returned_after_the_limit_has_come_or_gone()
    {
        byte[] own = _pool.Rent(MiB);
        _pool.Limit(0);
        _pool.Return(own);
        byte[] shared = _pool.Rent(MiB / 2);
        Assert.Equal(0, _pool.IdleBytes);
        _pool.Limit(MiB);
        _pool.Return(shared);
        Assert.Equal(MiB / 2, _pool.IdleBytes);
    }
}
