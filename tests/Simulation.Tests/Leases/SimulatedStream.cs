using WebEtcd.Node.Api;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Simulation.Tests.Checks;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Leases;

/// <summary>A client's stream of renewals, which the product's <see cref="KeepAliveStream"/> serves at one member.</summary>
internal sealed class SimulatedStream : KeepAliveStream
{
    private readonly LeaseWorld _world;
    private readonly MemberLife _life;
    private readonly Queue<long> _unread = [];
    private readonly Queue<(long Id, long SentUs)> _unanswered = [];
    private TaskCompletionSource? _arrival;
    private bool _hasFailed;

    public SimulatedStream(LeaseWorld world, MemberLife life, bool requiresLeader = false)
        : base(world.Faults.MemoryOf(life))
    {
        _world = world;
        _life = life;
        Deliver(() => life.Threads.Run(() => ServeAsync(new CallContext { RequireLeader = requiresLeader })));
    }

    public bool IsOver => _hasFailed || _life.IsOver;

    public List<LeaseKeepAliveResponse> Responses { get; } = [];

    public void Send(IEnumerable<long> ids)
    {
        foreach (long id in ids)
        {
            _unanswered.Enqueue((id, _world.NowUs));
            Deliver(() =>
            {
                _unread.Enqueue(id);
                _arrival?.TrySetResult();
            });
        }
    }

    protected override async ValueTask<LeaseKeepAliveRequest?> ReadAsync(CancellationToken cancellation)
    {
        if (_unread.Count == 0)
        {
            TaskCompletionSource arrival = _arrival = new TaskCompletionSource();
            using CancellationTokenRegistration registration = cancellation.Register(() => arrival.TrySetCanceled(cancellation));
            await arrival.Task;
        }

        return new LeaseKeepAliveRequest { ID = _unread.Dequeue() };
    }

    protected override ValueTask<LeaseKeepAliveResponse> RenewAsync(LeaseKeepAliveRequest request, CallContext context) =>
        _world.Faults.KeepAliveAsync(_life, request, context);

    protected override ValueTask WriteAsync(LeaseKeepAliveResponse response)
    {
        (long id, long sentUs) = _unanswered.Dequeue();
        Assert.True(id == response.ID, $"the response for lease {response.ID} has overtaken that for lease {id}");
        Responses.Add(response);
        if (response.TTL > 0)
        {
            _world.History.Renewals.Add(new Renewal(id, _life.Member.Id, sentUs, response.TTL));
        }

        return ValueTask.CompletedTask;
    }

    private void Deliver(Action arrival) => _life.Member.Arrive(_life, () => _life.Enter(arrival));

    private async void ServeAsync(CallContext context)
    {
        try
        {
            await RunAsync(context, CancellationToken.None);
        }
        catch (EtcdException error)
        {
            _hasFailed = true;
            _world.Trace.Add("ends a stream", _life.Member.Id, text: error.Message);
        }
    }
}
