using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Logic.Values;

/// <summary>Admits a few calls at a time. Callers take turns, and each gets at most half of the seats. Thread-safe.</summary>
/// <param name="work">What the calls do, in the plural, for the refusal.</param>
/// <param name="countSeats">It follows the memory limit.</param>
internal sealed class FairGate(string work, Func<int> countSeats, TimeProvider time)
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(45);

    private static int s_running;
    private static int s_waiting;

    private readonly Lock _lock = new();
    private readonly Dictionary<CallerName, Caller> _callers = [];

    /// <summary>The callers that wait, in the order of their turns.</summary>
    private readonly LinkedList<Caller> _rotation = [];
    private int _running;

    /// <summary>The admitted calls of all gates of the process.</summary>
    public static int Running => Volatile.Read(ref s_running);

    public static int Waiting => Volatile.Read(ref s_waiting);

    /// <exception cref="EtcdException">The call has waited for <see cref="MaxWait"/>.</exception>
    public async ValueTask<Seat> EnterAsync(CallContext call)
    {
        TaskCompletionSource turn = new(TaskCreationOptions.RunContinuationsAsynchronously);
        CallerName name = new(call.Origin?.Address, call.Token ?? call.CertificateUser, call.IsFromPage);
        Caller? caller;
        LinkedListNode<TaskCompletionSource> place;
        lock (_lock)
        {
            if (!_callers.TryGetValue(name, out caller))
            {
                _callers[name] = caller = new Caller(name);
            }

            if (caller.Waiters.Count == 0)
            {
                _rotation.AddLast(caller.Place);
            }

            place = caller.Waiters.AddLast(turn);
            Interlocked.Increment(ref s_waiting);
            Admit();
        }

        await turn.Task.WaitAsync(MaxWait, time, call.Cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            if (turn.Task.IsCompleted)
            {
                return new Seat(() => Leave(caller));
            }

            RemoveWaiter(caller, place);
            ForgetIfIdle(caller);
        }

        call.Cancellation.ThrowIfCancellationRequested();
        throw new EtcdException(EtcdErrors.TooManyRequests with
        {
            Detail = $"The member is busy with other {work}, and this one has waited {MaxWait.TotalSeconds} s. It had no effect. "
                + "Try again, make fewer of them at a time, or use another member.",
        });
    }

    private void Leave(Caller caller)
    {
        lock (_lock)
        {
            caller.Running--;
            _running--;
            Interlocked.Decrement(ref s_running);
            ForgetIfIdle(caller);
            Admit();
        }
    }

    private void Admit()
    {
        int seats = countSeats();
        while (_running < seats && _rotation.FirstOrDefault(waiting => waiting.Running < Math.Max(1, seats / 2)) is { } next)
        {
            LinkedListNode<TaskCompletionSource> first = next.Waiters.First!;
            _rotation.Remove(next.Place);
            _rotation.AddLast(next.Place);
            RemoveWaiter(next, first);
            next.Running++;
            _running++;
            Interlocked.Increment(ref s_running);
            first.Value.SetResult();
        }
    }

    private void RemoveWaiter(Caller caller, LinkedListNode<TaskCompletionSource> place)
    {
        caller.Waiters.Remove(place);
        Interlocked.Decrement(ref s_waiting);
        if (caller.Waiters.Count == 0)
        {
            _rotation.Remove(caller.Place);
        }
    }

    private void ForgetIfIdle(Caller caller)
    {
        if (caller is { Running: 0, Waiters.Count: 0 })
        {
            _callers.Remove(caller.Name);
        }
    }

    /// <summary>Pages count apart from the scripts at their address, so that they stay live.</summary>
    private readonly record struct CallerName(string? Address, string? Login, bool IsPage);

    private sealed class Caller(CallerName name)
    {
        public CallerName Name => name;

        public LinkedListNode<Caller> Place => field ??= new(this);

        public LinkedList<TaskCompletionSource> Waiters { get; } = [];

        public int Running { get; set; }
    }
}

/// <summary>The admission of one call, until it is disposed.</summary>
internal sealed class Seat(Action leave) : IDisposable
{
    private Action? _leave = leave;

    public bool IsHeld => Volatile.Read(ref _leave) is not null;

    public void Dispose() => Interlocked.Exchange(ref _leave, null)?.Invoke();
}
