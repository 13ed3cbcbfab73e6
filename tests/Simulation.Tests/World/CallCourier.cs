using WebEtcd.Peers;
using WebEtcd.Peers.Protocol;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Simulation.Tests.World;

/// <summary>Carries calls between members and their answers back. A call fails when its connection breaks; a call to a paused member waits.</summary>
internal sealed class CallCourier(SimulatedWorld world)
{
    private readonly List<OpenCall> _open = [];
    private readonly Scheduler _scheduler = world.Scheduler;

    public int Answered { get; private set; }

    public int OpenCalls => _open.Count;

    /// <param name="to">The host that is called.</param>
    public Task<ReadOnlyMemory<byte>> CallAsync(
        IProcess from, ulong to, PeerHello hello, PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        var call = new OpenCall(from, to, hello, method, request.ToArray());
        _open.Add(call);
        _scheduler.After(world.Network.DelayUs() + world.Distances.OneWayUs(from.Member.Id, to), () => Deliver(call));
        CancellationTokenRegistration registration = cancellation.Register(() => End(call, () => call.Answer.TrySetCanceled(cancellation)));
        call.OnEnd = registration.Unregister;
        return call.Answer.Task;
    }

    /// <summary>Breaks the connections of a process that has ended.</summary>
    public void End(IProcess process)
    {
        foreach (OpenCall call in _open.Where(call => call.From == process || call.At == process).ToList())
        {
            Break(call);
        }
    }

    private void Deliver(OpenCall call)
    {
        if (call.IsOver || IsCut(call) || !world.Members.TryGetValue(call.To, out SimulatedMember? target) || target.Process is not { } process)
        {
            Break(call);
            return;
        }

        call.At = process;
        target.Arrive(process, () => process.Enter(() => process.Threads.Run(() => ServeAsync(call, process))));
    }

    private async void ServeAsync(OpenCall call, IProcess process)
    {
        ReadOnlyMemory<byte> answer = default;
        EtcdError? failure = null;
        try
        {
            answer = await process.ServeAsync(call.Hello, call.Method, call.Request);
        }
        catch (EtcdException error)
        {
            failure = error.Error;
        }

        _scheduler.After(world.Network.DelayUs() + world.Distances.OneWayUs(call.To, call.From.Member.Id), () =>
        {
            if (IsCut(call))
            {
                Break(call);
                return;
            }

            Answered++;
            Reply(call, () => _ = failure is null ? call.Answer.TrySetResult(answer) : call.Answer.TrySetException(new EtcdException(failure)));
        });
    }

    private bool IsCut(OpenCall call) => world.Network.IsCut(call.From.Member.Id, call.To) || world.Network.IsCut(call.To, call.From.Member.Id);

    private void Break(OpenCall call) => Reply(call, () => call.Answer.TrySetException(new EtcdException(EtcdErrors.TimeoutDueToConnectionLost)));

    private void Reply(OpenCall call, Action outcome) =>
        call.From.Member.Arrive(call.From, () => call.From.Enter(() => End(call, outcome)));

    private void End(OpenCall call, Action outcome)
    {
        if (!call.IsOver)
        {
            call.IsOver = true;
            _open.Remove(call);
            call.OnEnd();
            outcome();
        }
    }

    private sealed class OpenCall(IProcess from, ulong to, PeerHello hello, PeerMethod method, ReadOnlyMemory<byte> request)
    {
        public IProcess From { get; } = from;

        public ulong To { get; } = to;

        public PeerHello Hello { get; } = hello;

        public PeerMethod Method { get; } = method;

        public ReadOnlyMemory<byte> Request { get; } = request;

        /// <summary>The process that serves the call; null until it arrives.</summary>
        public IProcess? At { get; set; }

        /// <summary>Completes synchronously, so that the caller continues on the simulated threads of its own member.</summary>
        public TaskCompletionSource<ReadOnlyMemory<byte>> Answer { get; } = new();

        public Func<bool> OnEnd { get; set; } = static () => true;

        public bool IsOver { get; set; }
    }
}
