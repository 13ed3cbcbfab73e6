using Google.Protobuf;
using WebEtcd.Node.Services.Locks;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services;

/// <summary>Which hold an Unlock releases. All holds here have one lease, and therefore one key.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class UnlockTests : IAsyncLifetime
{
    private static readonly UnlockRequest Unlock = new() { Key = AuthNode.Bytes("q/1") };

    private AuthNode _node = null!;

    private ILockService Locks => _node.Get<ILockService>();

    private long Revision => _node.Runtime.State.Machine.Kv.CurrentRevision;

    public async ValueTask InitializeAsync()
    {
        _node = await AuthNode.StartAsync();
        await _node.Leases.GrantAsync(new LeaseGrantRequest { ID = 1, TTL = 600 }, CallContext.None);
        await LockAsync();
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_abandoned_call_keeps_the_next_hold(bool isReadDelayed)
    {
        using var caller = new CancellationTokenSource();
        async Task OvertakeAsync(bool isNow)
        {
            if (isNow && !caller.IsCancellationRequested)
            {
                await caller.CancelAsync();
                await Locks.UnlockAsync(Unlock, CallContext.None);
                await LockAsync();
            }
        }

        FakeKeyValueService keys = new()
        {
            OnRange = async (request, _) =>
            {
                await OvertakeAsync(isReadDelayed);
                return await _node.Keys.RangeAsync(request, CallContext.None);
            },
            OnTxn = async txn =>
            {
                await OvertakeAsync(!isReadDelayed);
                return await _node.Keys.TxnAsync(txn, CallContext.None);
            },
        };

        Task unlock = ServiceOn(keys).UnlockAsync(Unlock, new CallContext { Cancellation = caller.Token }).AsTask();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(unlock.Soon);
        Assert.True(await IsHeldAsync());
    }

    [Theory]
    [InlineData(1, true)] // The member has not applied the first hold.
    [InlineData(2, true)] // It still has the first hold.
    [InlineData(2, false)]
    public async Task A_lagging_member_releases_the_current_hold(long appliedRevision, bool isHeldAgain)
    {
        await Locks.UnlockAsync(Unlock, CallContext.None);
        await (isHeldAgain ? LockAsync() : Task.CompletedTask);
        FakeKeyValueService keys = new()
        {
            OnRange = (request, context) => _node.Keys.RangeAsync(new RangeRequest(request) { Revision = appliedRevision }, context),
            OnTxn = txn => _node.Keys.TxnAsync(txn, CallContext.None),
        };

        UnlockResponse response = await ServiceOn(keys).UnlockAsync(Unlock, CallContext.None).AsTask().Soon();

        Assert.False(await IsHeldAsync());
        Assert.Equal(isHeldAgain ? (5, 5) : (3, 3), (response.Header.Revision, Revision));
    }

    [Fact]
    public async Task A_current_member_needs_one_entry_and_no_read_round()
    {
        List<string> calls = [];
        FakeKeyValueService keys = new()
        {
            OnRange = (request, context) =>
            {
                calls.Add(request.Serializable ? "local read" : "read round");
                return _node.Keys.RangeAsync(request, context);
            },
            OnTxn = txn =>
            {
                calls.Add("entry");
                return _node.Keys.TxnAsync(txn, CallContext.None);
            },
        };

        await ServiceOn(keys).UnlockAsync(Unlock, CallContext.None);

        Assert.Equal(["local read", "entry"], calls);
        Assert.False(await IsHeldAsync());
    }

    [Fact]
    public async Task A_full_store_still_releases()
    {
        var alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = 1, Alarm = AlarmType.Nospace };
        await _node.Get<IMaintenanceService>().AlarmAsync(alarm, CallContext.None);

        await Locks.UnlockAsync(Unlock, CallContext.None);

        Assert.False(await IsHeldAsync());
    }

    [Theory]
    [InlineData(Permission.Types.Type.Readwrite, true)]
    [InlineData(Permission.Types.Type.Write, true)]
    [InlineData(Permission.Types.Type.Read, false)]
    public async Task Write_permission_is_enough(Permission.Types.Type permission, bool releases)
    {
        await _node.AddUserAsync("app", "secret");
        await _node.GrantAsync("app", (permission, "q/", "q0"));
        await _node.EnableAsync();
        CallContext app = await _node.LoginAsync("app", "secret");

        Exception? error = await Record.ExceptionAsync(() => Locks.UnlockAsync(Unlock, app).AsTask());

        Assert.Equal(releases ? (null, 3) : (EtcdErrors.PermissionDenied.Message, 2), (error?.Message, Revision));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_plain_delete_follows_only_a_denied_read_of_a_caller_that_still_waits(bool isDenied)
    {
        EtcdError error = isDenied ? EtcdErrors.PermissionDenied : EtcdErrors.Timeout;
        FakeKeyValueService keys = new() { OnRange = (_, _) => throw new EtcdException(error) };
        var context = new CallContext { Cancellation = new CancellationToken(canceled: isDenied) };

        Exception? failure = await Record.ExceptionAsync(() => ServiceOn(keys).UnlockAsync(Unlock, context).AsTask());

        Assert.IsType(isDenied ? typeof(OperationCanceledException) : typeof(EtcdException), failure);
    }

    private static LockService ServiceOn(IKeyValueService keys) =>
        new(new LeaseQueue(keys, UnusedService.Of<IWatchService>(), UnusedService.Of<ILeaseService>()), keys);

    private Task<LockResponse> LockAsync() =>
        Locks.LockAsync(new LockRequest { Name = ByteString.CopyFromUtf8("q"), Lease = 1 }, CallContext.None).AsTask().Soon();

    private async Task<bool> IsHeldAsync() =>
        (await _node.Keys.RangeAsync(new RangeRequest { Key = Unlock.Key }, CallContext.None)).Count == 1;
}
