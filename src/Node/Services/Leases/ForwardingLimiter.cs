using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services.Leases;

/// <summary>
/// Limits the renewals that a member forwards at once. Waiting streams are served round-robin. A stream takes only a part of the
/// free slots, so one whose responses hang cannot block the others. The context of a call identifies its stream. Thread-safe.
/// </summary>
internal sealed class ForwardingLimiter(int maxSlots, int maxSlotsPerStream)
{
    /// <summary>Half of the calls that a leader accepts from one member, in every release. Views and token lookups need the rest.</summary>
    public const int MaxCallsToLeader = 512;

    /// <summary>A stream may hold this many slots for each that is still free: four fifths of all if it is alone.</summary>
    private const long HeldPerFreeSlot = 4;

    private readonly Lock _gate = new();
    private readonly Dictionary<CallContext, Caller> _callers = [];
    private readonly Queue<Caller> _waitingCallers = [];
    private int _freeSlots = maxSlots;

    public int UsedSlots
    {
        get
        {
            lock (_gate)
            {
                return _callers.Values.Sum(static caller => caller.Slots);
            }
        }
    }

    public static ForwardingLimiter ForLeader() => new(MaxCallsToLeader, MaxCallsToLeader);

    /// <summary>Takes a slot. Call <see cref="Release"/> with the same context.</summary>
    /// <exception cref="OperationCanceledException">The call was canceled, and has no slot.</exception>
    /// <exception cref="EtcdException">See <see cref="FailWaiters"/>.</exception>
    public ValueTask TakeAsync(CallContext context)
    {
        lock (_gate)
        {
            if (!_callers.TryGetValue(context, out Caller? caller))
            {
                _callers[context] = caller = new Caller(context);
            }

            if (caller.Waiters.Count == 0)
            {
                if (TryTake(caller))
                {
                    return ValueTask.CompletedTask;
                }

                _waitingCallers.Enqueue(caller);
            }

            var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            caller.Waiters.Enqueue(waiter);
            return WaitAsync(waiter, context.Cancellation);
        }
    }

    public void Release(CallContext context)
    {
        lock (_gate)
        {
            Caller caller = _callers[context];
            caller.Slots--;
            _freeSlots++;
            ForgetIfIdle(caller);
            AdmitWaiters();
        }
    }

    /// <summary>Ends the wait of the chosen streams with a timeout, after which their clients try another member.</summary>
    public void FailWaiters(Func<CallContext, bool> isChosen)
    {
        lock (_gate)
        {
            for (int count = _waitingCallers.Count; count > 0; count--)
            {
                Caller caller = _waitingCallers.Dequeue();
                if (!isChosen(caller.Context))
                {
                    _waitingCallers.Enqueue(caller);
                    continue;
                }

                while (caller.Waiters.TryDequeue(out TaskCompletionSource? waiter))
                {
                    waiter.TrySetException(new EtcdException(EtcdErrors.Timeout));
                }

                ForgetIfIdle(caller);
            }
        }
    }

    private static async ValueTask WaitAsync(TaskCompletionSource waiter, CancellationToken cancellation)
    {
        using CancellationTokenRegistration registration =
            cancellation.UnsafeRegister(static (state, token) => ((TaskCompletionSource)state!).TrySetCanceled(token), waiter);
        await waiter.Task;
    }

    private bool MayTake(Caller caller) => caller.Slots < Math.Min(maxSlotsPerStream, HeldPerFreeSlot * _freeSlots);

    private bool TryTake(Caller caller)
    {
        if (!MayTake(caller))
        {
            return false;
        }

        caller.Slots++;
        _freeSlots--;
        return true;
    }

    /// <summary>Ends when no slot is free, or when each waiting stream has been passed over.</summary>
    private void AdmitWaiters()
    {
        for (int passed = 0; _freeSlots > 0 && passed < _waitingCallers.Count;)
        {
            Caller caller = _waitingCallers.Dequeue();
            passed = MayTake(caller) ? 0 : passed + 1;

            // A waiter that was canceled or has failed takes no slot.
            if (passed == 0 && caller.Waiters.Dequeue().TrySetResult())
            {
                TryTake(caller);
            }

            if (caller.Waiters.Count > 0)
            {
                _waitingCallers.Enqueue(caller);
            }

            ForgetIfIdle(caller);
        }
    }

    private void ForgetIfIdle(Caller caller)
    {
        if (caller is { Slots: 0, Waiters.Count: 0 })
        {
            _callers.Remove(caller.Context);
        }
    }

    private sealed class Caller(CallContext context)
    {
        public CallContext Context { get; } = context;

        public int Slots { get; set; }

        public Queue<TaskCompletionSource> Waiters { get; } = [];
    }
}
