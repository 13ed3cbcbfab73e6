using System.Diagnostics;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Leases;

/// <summary>Keeps a lease alive through one member, with three renewals in each time to live, as usual clients do.</summary>
internal sealed class KeepAliveClient : IAsyncDisposable
{
    private readonly ClusterMember _member;
    private readonly long _lease;
    private readonly TimeSpan _interval;
    private readonly CancellationTokenSource _end = new();
    private readonly Task _running;
    private long _lastSent;
    private int _renewals;

    public KeepAliveClient(ClusterMember member, long lease, TimeSpan life)
    {
        _member = member;
        _lease = lease;
        _interval = life / 3;
        _running = Task.Run(RunAsync);
    }

    /// <summary>The number of successful renewals.</summary>
    public int Renewals => Volatile.Read(ref _renewals);

    /// <summary>The time at which the last successful renewal was sent.</summary>
    public long LastSent => Interlocked.Read(ref _lastSent);

    public Task RenewedAsync(int more)
    {
        int goal = Renewals + more;
        return Eventually.TrueAsync($"{more} more renewals through {_member.Name}", () => Task.FromResult(Renewals >= goal || _running.IsFaulted));
    }

    /// <summary>Stops renewing; fails the test if the lease was lost.</summary>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _running;
        _end.Dispose();
    }

    private async Task RunAsync()
    {
        while (!_end.IsCancellationRequested)
        {
            try
            {
                using EtcdStream stream = _member.Client.OpenKeepAlive(_end.Token);
                await RenewAsync(stream);
            }
            catch (Exception e) when (e is IOException or HttpRequestException or OperationCanceledException)
            {
                // A change of leader may end the stream. The next one is opened at once.
                await Task.WhenAny(Task.Delay(_interval / 4, _end.Token));
            }
        }
    }

    private async Task RenewAsync(EtcdStream stream)
    {
        while (true)
        {
            long sent = Stopwatch.GetTimestamp();
            await stream.SendAsync(new LeaseKeepAliveRequest { ID = _lease });
            if (await stream.ReceiveAsync(LeaseKeepAliveResponse.Parser) is not { } answer)
            {
                throw new IOException(await stream.StatusAsync());
            }
            Assert.True(answer.TTL > 0, $"the lease has ended while it was kept alive: {answer}");
            Interlocked.Exchange(ref _lastSent, sent);
            Interlocked.Increment(ref _renewals);
            await Task.Delay(_interval, _end.Token);
        }
    }
}
