using System.Diagnostics;

namespace WebEtcd.SystemTests.Following;

/// <summary>A key whose short lease a client keeps renewing, as the holder of a lock does.</summary>
internal sealed class HeldLock : IAsyncDisposable
{
    public const string Key = "lock/holder";
    public static readonly TimeSpan Ttl = TimeSpan.FromSeconds(3);

    private readonly CancellationTokenSource _end = new();
    private readonly Task _renewing;
    private readonly TimeSpan _ttl;
    private volatile string _url;
    private long _renewedAt;
    private volatile bool _wasLate;

    private HeldLock(string url, long lease, long requestedAt, TimeSpan ttl)
    {
        _ttl = ttl;
        _url = url;
        _renewedAt = requestedAt;
        Lease = lease;
        _renewing = Task.Run(RenewAsync);
    }

    public long Lease { get; }

    /// <summary>False if the machine was too slow to renew the lease in time, so that it may have ended rightly.</summary>
    public bool WasRenewedAllAlong => !_wasLate && Stopwatch.GetElapsedTime(Volatile.Read(ref _renewedAt)) < _ttl * 0.8;

    public static Task<HeldLock> TakeAsync(RootClient client, string url) => TakeAsync(client, url, Ttl);

    public static async Task<HeldLock> TakeAsync(RootClient client, string url, TimeSpan ttl)
    {
        while (true)
        {
            long requestedAt = Stopwatch.GetTimestamp();
            var held = new HeldLock(url, await client.GrantAsync((long)ttl.TotalSeconds), requestedAt, ttl);
            if ((await client.TryPutAsync(Key, "first", held.Lease)).Text is not "etcdserver: requested lease not found")
            {
                return held;
            }

            await held.DisposeAsync();
        }
    }

    /// <summary>The holder renews its lease at this cluster from now on.</summary>
    public void MoveTo(string url) => _url = url;

    public async Task StopRenewingAsync()
    {
        await _end.CancelAsync();
        await _renewing;
    }

    public async ValueTask DisposeAsync()
    {
        await StopRenewingAsync();
        _end.Dispose();
    }

    private async Task RenewAsync()
    {
        while (!_end.IsCancellationRequested)
        {
            string url = _url;
            using var client = new RootClient(url);
            while (url == _url && !_end.IsCancellationRequested)
            {
                long sentAt = Stopwatch.GetTimestamp();
                if (await client.TryRenewAsync(Lease, Ttl))
                {
                    _wasLate = !WasRenewedAllAlong;
                    Volatile.Write(ref _renewedAt, sentAt);
                }

                await Task.Delay(Ttl / 15, _end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
