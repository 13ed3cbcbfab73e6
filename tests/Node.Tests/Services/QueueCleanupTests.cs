using Google.Protobuf;
using WebEtcd.Node.Services.Locks;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services;

/// <summary>What Lock and Campaign calls write, and which keys their cancellation deletes. The simulation mixes their steps at random.</summary>
public sealed class QueueCleanupTests : IAsyncLifetime
{
    private const long Holder = 1;
    private const long Waiter = 2;

    private static readonly ByteString Name = AuthNode.Bytes("q");
    private static readonly CancellationToken Cancelled = new(canceled: true);

    private AuthNode _node = null!;

    public async ValueTask InitializeAsync()
    {
        _node = await AuthNode.StartAsync();
        await _node.Leases.GrantAsync(new LeaseGrantRequest { ID = Holder, TTL = 600 }, CallContext.None);
        await _node.Leases.GrantAsync(new LeaseGrantRequest { ID = Waiter, TTL = 600 }, CallContext.None);
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task Only_a_repeated_call_adds_a_revision_and_it_keeps_value_lease_and_place()
    {
        await CampaignAsync(Holder, "a", CancellationToken.None);
        KeyValue created = (await ReadAsync(Holder))!;
        Assert.Equal((2, 2, 2), (created.CreateRevision, created.ModRevision, Revision));

        await LockAsync(Holder, CancellationToken.None);

        KeyValue found = (await ReadAsync(Holder))!;
        Assert.Equal((2, 3, 3), (found.CreateRevision, found.ModRevision, Revision));
        Assert.Equal(("a", Holder), (found.Value.ToStringUtf8(), found.Lease));
    }

    [Fact]
    public async Task A_single_cancelled_call_leaves_the_head_of_the_queue()
    {
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => LockAsync(Holder, Cancelled));

        Assert.Null(await ReadAsync(Holder));
        Assert.Equal(3, Revision);
    }

    [Fact]
    public async Task A_repeated_call_keeps_waiting_when_the_first_one_is_cancelled()
    {
        LockResponse held = await LockAsync(Holder, CancellationToken.None);
        using var end = new CancellationTokenSource();
        Task first = LockAsync(Waiter, end.Token);
        await Patience.UntilAsync(() => Revision == 3);
        Task repeated = LockAsync(Waiter, CancellationToken.None);
        await Patience.UntilAsync(() => Revision == 4);

        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        await _node.Get<ILockService>().UnlockAsync(new UnlockRequest { Key = held.Key }, CallContext.None);

        await repeated;
        Assert.Equal(3, (await ReadAsync(Waiter))?.CreateRevision);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_late_cleanup_of_a_repeated_call_keeps_the_key_only_if_it_has_reached_the_head(bool isAtHead)
    {
        LockResponse held = await LockAsync(Holder, CancellationToken.None);
        LeaseQueue queue = _node.Get<LeaseQueue>();
        await queue.EnterAsync(LeaseQueue.PrefixOf(Name), Waiter, ByteString.Empty, CallContext.None);
        Candidate repeated = await queue.EnterAsync(LeaseQueue.PrefixOf(Name), Waiter, ByteString.Empty, CallContext.None);
        Assert.Equal((KeySource.Found, false), (repeated.Source, repeated.IsFirst));
        if (isAtHead)
        {
            // The first call may now return the lock as held.
            await _node.Get<ILockService>().UnlockAsync(new UnlockRequest { Key = held.Key }, CallContext.None);
        }

        await queue.LeaveAsync(repeated, CallContext.None);

        Assert.Equal(isAtHead, await ReadAsync(Waiter) is not null);
    }

    [Fact]
    public async Task A_waiting_campaign_that_has_changed_its_value_leaves()
    {
        await CampaignAsync(Holder, "a", CancellationToken.None);
        await _node.Keys.PutAsync(new PutRequest { Key = KeyOf(Waiter), Value = AuthNode.Bytes("old"), Lease = Waiter }, CallContext.None);
        using var end = new CancellationTokenSource();
        Task campaign = CampaignAsync(Waiter, "new", end.Token);
        await Patience.UntilAsync(() => Revision == 5);
        Assert.Equal("new", (await ReadAsync(Waiter))?.Value.ToStringUtf8());

        await end.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => campaign);
        Assert.Null(await ReadAsync(Waiter));
    }

    [Fact]
    public async Task An_abandoned_campaign_that_arrives_last_keeps_the_leader_and_its_value()
    {
        await CampaignAsync(Holder, "new", CancellationToken.None);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => CampaignAsync(Holder, "old", Cancelled));

        Assert.Equal("new", (await ReadAsync(Holder))?.Value.ToStringUtf8());
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true, "later")]
    [InlineData(false, "delayed")]
    public async Task A_delayed_change_of_the_value_replaces_a_later_one_only_if_its_client_still_waits(bool isCancelled, string expected)
    {
        await CampaignAsync(Holder, "first", CancellationToken.None);
        var keys = new HeldValueChanges(_node.Keys);
        var service = new ElectionService(_node.Get<LeaseQueue>(), _node.Get<LeaderObserver>(), keys);
        using var end = new CancellationTokenSource();
        var request = new CampaignRequest { Name = Name, Lease = Holder, Value = AuthNode.Bytes("delayed") };
        Task delayed = service.CampaignAsync(request, new CallContext { Cancellation = end.Token }).AsTask().Soon();
        await keys.Arrived.Task.Soon();

        await (isCancelled ? end.CancelAsync() : Task.CompletedTask);
        await CampaignAsync(Holder, "later", CancellationToken.None);
        keys.Released.SetResult();

        Assert.Equal(isCancelled, await Record.ExceptionAsync(() => delayed) is OperationCanceledException);
        Assert.Equal(expected, (await ReadAsync(Holder))?.Value.ToStringUtf8());
    }

    private long Revision => _node.Runtime.State.Machine.Kv.CurrentRevision;

    private static ByteString KeyOf(long lease) => AuthNode.Bytes($"q/{lease}");

    private async Task<KeyValue?> ReadAsync(long lease) =>
        (await _node.Keys.RangeAsync(new RangeRequest { Key = KeyOf(lease) }, CallContext.None)).Kvs.SingleOrDefault();

    private Task<LockResponse> LockAsync(long lease, CancellationToken cancellation) => _node.Get<ILockService>()
        .LockAsync(new LockRequest { Name = Name, Lease = lease }, new CallContext { Cancellation = cancellation })
        .AsTask().Soon();

    private Task<CampaignResponse> CampaignAsync(long lease, string value, CancellationToken cancellation) => _node.Get<IElectionService>()
        .CampaignAsync(new CampaignRequest { Name = Name, Lease = lease, Value = AuthNode.Bytes(value) }, new CallContext { Cancellation = cancellation })
        .AsTask().Soon();

    private sealed class HeldValueChanges(IKeyValueService keys) : IKeyValueService
    {
        public TaskCompletionSource Arrived { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async ValueTask<TxnResponse> TxnAsync(TxnRequest request, CallContext context)
        {
            Arrived.TrySetResult();
            await Released.Task;
            return await keys.TxnAsync(request, context);
        }

        public ValueTask<RangeResponse> RangeAsync(RangeRequest request, CallContext context) => throw new NotSupportedException();

        public ValueTask<PutResponse> PutAsync(PutRequest request, CallContext context) => throw new NotSupportedException();

        public ValueTask<DeleteRangeResponse> DeleteRangeAsync(DeleteRangeRequest request, CallContext context) =>
            throw new NotSupportedException();

        public ValueTask<CompactionResponse> CompactAsync(CompactionRequest request, CallContext context) => throw new NotSupportedException();
    }
}
