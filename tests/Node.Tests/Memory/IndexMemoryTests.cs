using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Busiest;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Retention;
using WebEtcd.Node.Services.Keys;
using WebEtcd.Node.StateWorkers;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>A complete member that takes its heap for 128 KiB, of which the index may take 72 KiB.</summary>
public sealed class IndexMemoryTests : IAsyncLifetime
{
    private const long HeapBytes = 128 << 10;
    private const int MaxRounds = 30;
    private const string BusiestFolder = "Most went to the folder 0/.";

    private AuthNode _node = null!;
    private long _otherHeapBytes;

    private EtcdStateMachine Machine => _node.Runtime.State.Machine;

    private IFindingSource Findings => _node.Get<IFindingSource>();

    private bool IsAlarmRaised => Machine.Alarms.Get(AlarmType.Nospace).Count > 0;

    public async ValueTask InitializeAsync() => _node = await AuthNode.StartAsync(
        Directory.CreateTempSubdirectory("webetcd-index-").FullName,
        [],
        services => services.AddSingleton(p => new IndexMemory(
            p.GetRequiredService<EtcdStateMachine>(), () => HeapsWith(_otherHeapBytes), NullLogger<IndexMemory>.Instance)
        {
            NameLeaseHolder = () => p.GetRequiredService<LeaseHolders>().Names,
        }));

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(false, "Compact the history")]
    [InlineData(true, SpaceAdvice.DeleteKeys)]
    public async Task A_full_index_warns_and_raises_the_alarm_and_recovers(bool hasNewKeys, string remedy)
    {
        bool hasWarned = false;
        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(async () =>
        {
            for (int round = 0; round < MaxRounds; round++)
            {
                await PutKeysAsync(hasNewKeys ? round : 0);
                hasWarned |= Findings.FindProblems().Any(IsMemoryWarning);
            }
        });
        Assert.Equal(EtcdErrors.NoSpace, refusal.Error with { Detail = null });
        Problem problem = ServiceProblems.Of(refusal.Error);
        Assert.Equal(507, problem.Status);
        Assert.Contains(remedy, problem.Detail, StringComparison.Ordinal);
        Assert.True(hasWarned);
        await Patience.UntilAsync(() => IsAlarmRaised);
        var alarm = new Finding(FindingLevel.Error, FindingCodes.NoSpace, "No space", "The quota", "");
        Assert.StartsWith("The memory is full", Findings.Explain(alarm).Cause, StringComparison.Ordinal);
        Assert.StartsWith(remedy, Findings.Explain(alarm).NextStep, StringComparison.Ordinal);
        Assert.Equal(BusiestFolder, Findings.Explain(alarm with { Names = BusiestFolder }).Names);
        Assert.StartsWith("The memory is full", Findings.Explain(alarm with { Shortage = SpaceShortage.QuotaOrDisk }).Cause, StringComparison.Ordinal);
        Assert.Equal(alarm.Cause, Findings.Explain(alarm with { Shortage = SpaceShortage.Addresses }).Cause);

        foreach (string prefix in from folder in "123456789" from digit in "0123456789" select $"{folder}/{digit}")
        {
            await DeleteAsync(prefix, prefix + ":");
        }

        await DeleteAsync("0/0", "");
        await _node.Keys.CompactAsync(new CompactionRequest { Revision = Machine.Kv.CurrentRevision, Physical = true }, CallContext.None);
        var disarm = new AlarmRequest
        {
            Action = AlarmRequest.Types.AlarmAction.Deactivate,
            MemberID = _node.Runtime.Headers.MemberId,
            Alarm = AlarmType.Nospace,
        };
        await _node.Get<IMaintenanceService>().AlarmAsync(disarm, CallContext.None);
        await PutKeysAsync(0);
        Assert.Same(alarm, Findings.Explain(alarm));
    }

    [Fact]
    public async Task One_deletion_and_a_compaction_at_its_revision_make_room()
    {
        IndexMemory memory = _node.Get<IndexMemory>();
        for (int round = 0; round < 8; round++)
        {
            await PutKeysAsync(round);
        }

        await PutKeysAsync(8, count: 26);
        Assert.False(memory.Observe(isLearner: true));
        Assert.True(memory.Observe(isLearner: false));
        await DeleteAsync("1/", "10");
        Assert.True(memory.IsFull);

        await _node.Keys.CompactAsync(new CompactionRequest { Revision = Machine.Kv.CurrentRevision, Physical = true }, CallContext.None);
        Assert.False(memory.Observe(isLearner: false));
        await _node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("next") }, CallContext.None);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Compacted_keys_are_purged_without_a_further_compaction_and_fill_the_memory_only_until_then()
    {
        IndexMemory memory = _node.Get<IndexMemory>();

        // Large values before the deleted keys keep the compaction from dropping these.
        await PutKeysAsync(0, count: 100, valueBytes: 12_000);
        await PutKeysAsync(1, count: 100, valueBytes: 12_000);
        await PutKeysAsync(2, count: 70);
        await DeleteAsync("2/", "20");
        await PutKeysAsync(3, count: 1);
        await _node.Keys.CompactAsync(new CompactionRequest { Revision = Machine.Kv.CurrentRevision, Physical = true }, CallContext.None);
        long compacted = Machine.Kv.CompactedRevision;
        Assert.False(memory.Observe(isLearner: false));
        Assert.False(Machine.Kv.IsPurgeDue);

        using (await _node.Get<CompactionWorker>().HoldAsync(TestContext.Current.CancellationToken))
        {
            for (int folder = 4; !memory.IsFull; folder++)
            {
                await PutKeysAsync(folder, count: 5);
            }

            Assert.EndsWith(IndexAdvice.Obsolete.AlarmRemedy, memory.NoSpace.Detail, StringComparison.Ordinal);
        }

        await Patience.UntilAsync(() => !memory.IsFull);
        Assert.Equal(compacted, Machine.Kv.CompactedRevision);
    }

    [Fact]
    public void Rest_gives_the_advice_of_the_finding_for_a_full_store() =>
        Assert.EndsWith(SpaceAdvice.NoSpace, ServiceProblems.Of(EtcdErrors.NoSpace).Detail, StringComparison.Ordinal);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_deletion_of_more_keys_than_the_memory_allows_is_refused()
    {
        for (int round = 0; round < 6; round++)
        {
            await PutKeysAsync(round);
        }

        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(() => DeleteAsync("0", "9"));
        Assert.Contains("delete fewer keys at once, and compact between", refusal.Message, StringComparison.Ordinal);
        await DeleteAsync("0", "2");
        Assert.Equal(200, Machine.Kv.KeyCount);
    }

    [Fact]
    public async Task Leases_raise_the_alarm_without_a_refused_put()
    {
        using FullDiskMonitor monitor = ActivatorUtilities.CreateInstance<FullDiskMonitor>(_node.Get<IServiceProvider>());
        await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => GrantAsync()));
        Assert.False(IsAlarmRaised);
        monitor.CheckMemory();
        await Patience.UntilAsync(() => IsAlarmRaised);
        EtcdError refusal = (await Assert.ThrowsAsync<EtcdException>(GrantAsync)).Error;
        Assert.Equal(EtcdErrors.NoSpace, refusal with { Detail = null });
        Assert.Contains("Leases take the largest part.", refusal.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_findings_about_leases_name_no_keys_and_no_folder()
    {
        WriteHistory history = _node.Get<WriteHistory>();
        await PutKeysAsync(0);
        await Task.WhenAll(Enumerable.Range(0, 140).Select(_ => GrantAsync()));
        Assert.Equal(IndexAdvice.Leases.Remedy, Findings.FindProblems().Single(IsMemoryWarning).NextStep);
        var room = new Finding(FindingLevel.Error, FindingCodes.NoSpace, "There is room", "", "");
        Assert.Equal(SpaceAdvice.NoSpaceTitle, Findings.Explain(room).Title);
        Assert.StartsWith("The memory is nearly full.", Findings.Explain(room).Cause, StringComparison.Ordinal);
        Assert.Empty(Findings.Explain(room with { Shortage = SpaceShortage.QuotaOrDisk }).Cause);

        await Task.WhenAll(Enumerable.Range(0, 60).Select(_ => GrantAsync()));
        var alarm = new Finding(FindingLevel.Error, FindingCodes.NoSpace, "No space", "", "") { Blames = Blame.Growth };
        Finding explained = Findings.Explain(alarm);
        Assert.Contains("revoke them or let them expire", explained.NextStep, StringComparison.Ordinal);
        Assert.DoesNotContain("compact", explained.NextStep, StringComparison.Ordinal);
        Assert.Null(explained.Names);

        history.Rotate();
        Assert.Contains("of the leases were granted to", Findings.Explain(alarm).Names, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(1, false)]
    [InlineData(20, true)]
    public async Task Keys_count_as_leases_only_if_each_has_its_own(int leases, bool blamesLeases)
    {
        for (int id = 1; id <= leases; id++)
        {
            await _node.Leases.GrantAsync(new LeaseGrantRequest { ID = id, TTL = 1000 }, CallContext.None);
        }

        for (int i = 0; i < 20; i++)
        {
            await _node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes($"{i}"), Lease = 1 + (i % leases) }, CallContext.None);
        }

        Assert.Same(blamesLeases ? IndexAdvice.Leases : IndexAdvice.Keys, IndexAdvice.For(Machine));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_default_retention_compacts_before_the_history_fills_the_memory()
    {
        using AutoCompaction compaction = ActivatorUtilities.CreateInstance<AutoCompaction>(_node.Get<IServiceProvider>());
        for (int round = 0; round < MaxRounds; round++)
        {
            await PutKeysAsync(0);
            await CheckAsync(compaction);
            Assert.True(round >= 10 || Machine.Kv.CompactedRevision < 0, $"compacted in round {round}");
        }

        Assert.InRange(Machine.Kv.CompactedRevision, 2, Machine.Kv.CurrentRevision - 5);
        Assert.False(IsAlarmRaised);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Many_keys_keep_their_small_history_and_their_size_at_a_start()
    {
        using AutoCompaction compaction = ActivatorUtilities.CreateInstance<AutoCompaction>(_node.Get<IServiceProvider>());
        for (int round = 0; round < 7; round++)
        {
            await PutKeysAsync(round);
        }

        await PutKeysAsync(0);
        await CheckAsync(compaction);
        Assert.Contains(Findings.FindProblems(), IsMemoryWarning);
        Assert.True(Machine.Kv.CompactedRevision < 0);

        long bytes = IndexSize.BytesOf(Machine);
        _node = await _node.RestartAsync();
        Assert.InRange(IndexSize.BytesOf(Machine), bytes, bytes + 256);
    }

    [Fact]
    public async Task A_smaller_voter_causes_the_warning_the_purge_and_the_refusal_here()
    {
        await PutKeysAsync(0);
        Assert.DoesNotContain(Findings.FindProblems(), IsMemoryWarning);
        _otherHeapBytes = 2 * IndexSize.BytesOf(Machine);
        Assert.Contains(Findings.FindProblems(), IsMemoryWarning);
        await PutKeysAsync(1);
        Assert.True(_node.Get<IndexMemory>().Observe(isLearner: false));
        Assert.Equal(Ceilings.KeysOf(_otherHeapBytes), Machine.IndexLimitBytes);
        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(() => PutKeysAsync(2));
        Assert.Contains("that member other has", refusal.Error.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(100, null, false, 100)]
    [InlineData(100, 200L, false, 100)]
    [InlineData(100, 200L, true, 200)]
    [InlineData(100, 0L, true, 100)]
    [InlineData(0, 200L, false, 200)]
    [InlineData(0, null, false, 0)]
    public void A_member_that_is_down_keeps_its_limit(long published, long? observed, bool isReachable, long expected)
    {
        var member = new MemberRecord(1, "one", [], [], IsLearner: false) { HeapLimitBytes = published };
        MemberView? view = observed is { } bytes ? new MemberView { HeapLimitBytes = bytes, Reachable = isReachable } : null;
        Assert.Equal(expected, MemberHeap.Of(member, view).Bytes);
    }

    [Fact]
    public async Task A_smaller_voter_limits_copies_and_deletions_from_the_next_observation_on()
    {
        await PutKeysAsync(0);
        long otherHeapBytes = 0;
        int lookups = 0;
        IEnumerable<MemberHeap> FindHeaps()
        {
            lookups++;
            return HeapsWith(otherHeapBytes);
        }

        var memory = new IndexMemory(Machine, FindHeaps, NullLogger<IndexMemory>.Instance);
        var all = new DeleteRangeRequest { Key = AuthNode.Bytes("0"), RangeEnd = AuthNode.Bytes("9") };
        Assert.True(memory.CanApply([all], out _));
        Assert.False(memory.IsFull);

        otherHeapBytes = IndexSize.BytesOf(Machine);
        Assert.True(memory.Observe(isLearner: false));
        Assert.False(memory.CanApply([all], out _));
        Assert.True(memory.IsFull);
        Assert.Equal(2, lookups);
    }

    private static MemberHeap[] HeapsWith(long otherBytes) => [new("this member", HeapBytes), new("member other", otherBytes)];

    private static bool IsMemoryWarning(Finding finding) => finding.Title == "The memory for keys is nearly full";

    private async Task GrantAsync() => await _node.Leases.GrantAsync(new LeaseGrantRequest { TTL = 1000 }, CallContext.None);

    private async Task DeleteAsync(string key, string end) =>
        await _node.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = AuthNode.Bytes(key), RangeEnd = AuthNode.Bytes(end) }, CallContext.None);

    private async Task PutKeysAsync(int folder, int count = 50, int valueBytes = 0)
    {
        var request = new TxnRequest();
        for (int i = 0; i < count; i++)
        {
            var put = new PutRequest { Key = AuthNode.Bytes($"{folder}/{i}"), Value = ByteString.CopyFrom(new byte[valueBytes]) };
            request.Success.Add(new RequestOp { RequestPut = put });
        }

        await _node.Keys.TxnAsync(request, CallContext.None);
    }

    private async Task CheckAsync(AutoCompaction compaction)
    {
        await compaction.CheckAsync(nowMs: 0, TestContext.Current.CancellationToken);
        await _node.Get<CompactionWorker>().WaitUntilFinishedAsync(TestContext.Current.CancellationToken);
    }
}
