using Google.Protobuf;
using WebEtcd.Node.Services.Locks;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Locks;

internal enum QueueOutcome
{
    /// <summary>The call still runs, or its member has crashed.</summary>
    Unknown,
    Held,

    /// <summary>The call was cancelled, and its cleanup has reported no error.</summary>
    Cancelled,
    Failed,
}

/// <summary>One Lock or Campaign call, which the product's services serve at one member.</summary>
/// <param name="name">The origin of the call's log entries.</param>
/// <param name="value">The value of a campaign; null for a lock.</param>
internal sealed class QueueCall(QueueRun run, MemberLife life, string name, long lease, string? value)
{
    private static readonly ByteString s_lock = ByteString.CopyFromUtf8("lock");
    private static readonly ByteString s_election = ByteString.CopyFromUtf8("election");

    private Action? _cancel;
    private bool _isCancelled;
    private ByteString? _key;
    private LeaderKey? _leader;

    public string Name => name;

    public QueueOutcome Outcome { get; private set; }

    public void Send(long delayUs, Action onEnd) => Deliver(delayUs, () => ServeAsync(onEnd));

    public void Cancel(long delayUs) => Deliver(delayUs, () =>
    {
        _isCancelled = true;
        _cancel?.Invoke();
    });

    /// <summary>Unlocks or resigns.</summary>
    public void Release() => Deliver(0, ReleaseAsync);

    private void Deliver(long delayUs, Action arrival) =>
        run.World.Scheduler.After(delayUs, () => life.Member.Arrive(life, () => life.Enter(() => life.Threads.Run(arrival))));

    private (LockService Locks, ElectionService Elections) CreateServices()
    {
        var keys = new DelayedKeys(run, life);
        var watches = new SimulatedWatches(life);
        var queue = new LeaseQueue(keys, watches, life.Services.Leases);
        return (new LockService(queue, keys), new ElectionService(queue, new LeaderObserver(queue, watches), keys));
    }

    private async void ServeAsync(Action onEnd)
    {
        using var cancellation = new CancellationTokenSource();
        _cancel = cancellation.Cancel;
        var context = new CallContext
        {
            Origin = new CallOrigin(ChangeSource.Grpc, client: name),
            Cancellation = _isCancelled ? new CancellationToken(canceled: true) : cancellation.Token,
        };
        run.World.Trace.Add("begins", life.Member.Id, (ulong)lease, text: name);
        try
        {
            await AcquireAsync(context);
            Outcome = QueueOutcome.Held;
        }
        catch (OperationCanceledException)
        {
            Outcome = QueueOutcome.Cancelled;
        }
        catch (EtcdException)
        {
            Outcome = QueueOutcome.Failed;
        }

        _cancel = null;
        run.World.Trace.Add("ends", life.Member.Id, (ulong)lease, text: $"{name}: {Outcome}");
        onEnd();
    }

    private async Task AcquireAsync(CallContext context)
    {
        if (value is null)
        {
            _key = (await CreateServices().Locks.LockAsync(new LockRequest { Name = s_lock, Lease = lease }, context)).Key;
            return;
        }

        var request = new CampaignRequest { Name = s_election, Lease = lease, Value = ByteString.CopyFromUtf8(value) };
        _leader = (await CreateServices().Elections.CampaignAsync(request, context)).Leader;
    }

    private async void ReleaseAsync()
    {
        try
        {
            if (_leader is null)
            {
                await CreateServices().Locks.UnlockAsync(new UnlockRequest { Key = _key }, CallContext.None);
            }
            else
            {
                await CreateServices().Elections.ResignAsync(new ResignRequest { Leader = _leader }, CallContext.None);
            }
        }
        catch (EtcdException)
        {
            // The key ends with its lease.
        }
    }
}
