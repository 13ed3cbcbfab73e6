using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;

namespace WebEtcd.Logic.Work;

/// <summary>Decides who gets the next <see cref="Grant"/>. Callers take turns, and each gets at most half of a part. Thread-safe.</summary>
internal sealed class GrantQueue(MemoryBudget memory, TimeProvider time)
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(45);

    /// <summary>Keys, clients and the APIs free memory without a notice.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private static readonly int PartCount = Enum.GetValues<WorkPart>().Length;

    private readonly Lock _lock = new();
    private readonly Dictionary<CallerName, Caller> _callers = [];
    private readonly long[] _heldBytes = new long[PartCount];

    /// <summary>The callers that wait, in the order of their turns.</summary>
    private readonly LinkedList<Caller> _rotation = [];
    private int _running;
    private int _waiting;

    public int Running => Volatile.Read(ref _running);

    public int Waiting => Volatile.Read(ref _waiting);

    /// <exception cref="EtcdException">The call has waited for <see cref="MaxWait"/>.</exception>
    public async ValueTask<Grant> EnterAsync(WorkKind kind, CallContext call)
    {
        CallerName name = new(kind.Part, call.Origin?.Address, call.Token ?? call.CertificateUser, call.IsFromPage);
        LinkedListNode<Waiter> place;
        Caller? caller;
        lock (_lock)
        {
            if (!_callers.TryGetValue(name, out caller))
            {
                _callers[name] = caller = new Caller(name);
            }

            // Short work takes its larger grant at once if no other work needs those bytes, which saves a repetition.
            if (kind is { Part: not WorkPart.Searches, Larger: { } larger } && _rotation.Count == 0 && Judge(caller, larger) == Room.Enough)
            {
                return Give(caller, larger);
            }

            if (caller.Waiters.Count == 0)
            {
                _rotation.AddLast(caller.Place);
            }

            place = caller.Waiters.AddLast(new Waiter(kind));
            _waiting++;
            Admit();
        }

        Task<Grant> turn = place.Value.Task;
        if (!turn.IsCompleted)
        {
            await WaitAsync(turn, call.Cancellation).ConfigureAwait(false);
        }

        lock (_lock)
        {
            if (!turn.IsCompleted)
            {
                RemoveWaiter(caller, place);
                ForgetIfIdle(caller);
                Admit();
                call.Cancellation.ThrowIfCancellationRequested();
                throw Refuse(kind);
            }
        }

        return await turn.ConfigureAwait(false);
    }

    private async Task WaitAsync(Task turn, CancellationToken cancellation)
    {
        memory.Work.CountDelayed();
        long startedAt = time.GetTimestamp();
        while (!turn.IsCompleted && !cancellation.IsCancellationRequested && time.GetElapsedTime(startedAt) < MaxWait)
        {
            await turn.WaitAsync(CheckInterval, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (_lock)
            {
                Admit();
            }
        }
    }

    private EtcdException Refuse(WorkKind kind)
    {
        memory.Work.CountRefused();
        WorkPart busy = kind.Part == WorkPart.Pages ? kind.Part : Enum.GetValues<WorkPart>().Where(part => part != WorkPart.Pages).MaxBy(HeldBy);
        return new EtcdException(EtcdErrors.TooManyRequests with
        {
            Detail = $"The member is busy with other {WorkKind.NameOf(busy)}, and this request has waited {MaxWait.TotalSeconds} s. "
                + "It had no effect. Try again, make fewer large requests at a time, use another member, or give the member more memory.",
        });
    }

    private void Admit()
    {
        while (FindNext() is { } next)
        {
            LinkedListNode<Waiter> first = next.Waiters.First!;
            _rotation.Remove(next.Place);
            _rotation.AddLast(next.Place);
            RemoveWaiter(next, first);
            first.Value.SetResult(Give(next, first.Value.Kind));
        }
    }

    /// <summary>A caller whose grant does not fit closes the parts that it waits for, so that smaller grants cannot pass it for ever.</summary>
    private Caller? FindNext()
    {
        Span<bool> isClosed = stackalloc bool[PartCount];
        foreach (Caller caller in _rotation)
        {
            WorkPart part = caller.Name.Part;
            switch (isClosed[(int)part] ? Room.NotForCaller : Judge(caller, caller.Waiters.First!.Value.Kind))
            {
                case Room.Enough:
                    return caller;
                case Room.NotInPart:
                    isClosed[(int)part] = true;
                    break;
                case Room.NotInShare:
                    // Short work goes on while the caller waits for a search anyway.
                    isClosed[(int)WorkPart.Values] |= HeldBy(WorkPart.Searches) == 0;
                    isClosed[(int)WorkPart.Files] |= HeldBy(WorkPart.Searches) == 0;
                    isClosed[(int)WorkPart.Searches] = true;
                    break;
            }
        }

        return null;
    }

    private Room Judge(Caller caller, WorkKind kind)
    {
        long bytes = kind.BytesIn(memory);
        long limitBytes = WorkKind.LimitOf(kind.Part, memory);
        if (caller.HeldBytes > 0 && caller.HeldBytes + bytes > limitBytes / 2)
        {
            return Room.NotForCaller;
        }

        bool fitsPart = HeldBy(kind.Part) == 0 || HeldBy(kind.Part) + bytes <= limitBytes;
        long pageBytes = HeldBy(WorkPart.Pages) - memory.Of(Ceilings.PageLoads);
        long otherBytes = HeldBy(WorkPart.Values) + HeldBy(WorkPart.Files) + HeldBy(WorkPart.Searches);
        long freeBytes = memory.WorkBytes - memory.ApiExcessBytes - otherBytes;
        if (kind.Part == WorkPart.Pages)
        {
            return fitsPart && pageBytes + bytes <= Math.Max(0, freeBytes) ? Room.Enough : Room.NotInPart;
        }

        // One caller is admitted whatever the APIs hold, so that a full store can be searched and cleaned up.
        bool fitsShare = otherBytes == 0 || bytes + Math.Max(0, pageBytes) <= freeBytes;
        return !fitsShare ? Room.NotInShare : fitsPart ? Room.Enough : Room.NotInPart;
    }

    private long HeldBy(WorkPart part) => _heldBytes[(int)part];

    private Grant Give(Caller caller, WorkKind kind)
    {
        long bytes = kind.BytesIn(memory);
        Count(caller, bytes, grants: 1);
        return new Grant(bytes, WorkKind.ValueBytesOf(memory), canGrow: kind.Larger?.BytesIn(memory) > bytes, Release);

        void Release()
        {
            lock (_lock)
            {
                Count(caller, -bytes, grants: -1);
                ForgetIfIdle(caller);
                Admit();
            }
        }
    }

    private void Count(Caller caller, long bytes, int grants)
    {
        caller.HeldBytes += bytes;
        _heldBytes[(int)caller.Name.Part] += bytes;
        _running += grants;
        memory.Work.Take(bytes);
    }

    private void RemoveWaiter(Caller caller, LinkedListNode<Waiter> place)
    {
        caller.Waiters.Remove(place);
        _waiting--;
        if (caller.Waiters.Count == 0)
        {
            _rotation.Remove(caller.Place);
        }
    }

    private void ForgetIfIdle(Caller caller)
    {
        if (caller is { HeldBytes: 0, Waiters.Count: 0 })
        {
            _callers.Remove(caller.Name);
        }
    }

    private enum Room
    {
        Enough,
        NotForCaller,
        NotInPart,
        NotInShare,
    }

    /// <summary>Pages count apart from the scripts at their address, so that they stay live.</summary>
    private readonly record struct CallerName(WorkPart Part, string? Address, string? Login, bool IsPage);

    private sealed class Caller(CallerName name)
    {
        public CallerName Name => name;

        public LinkedListNode<Caller> Place => field ??= new(this);

        public LinkedList<Waiter> Waiters { get; } = [];

        public long HeldBytes { get; set; }
    }

    private sealed class Waiter(WorkKind kind) : TaskCompletionSource<Grant>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public WorkKind Kind => kind;
    }
}
