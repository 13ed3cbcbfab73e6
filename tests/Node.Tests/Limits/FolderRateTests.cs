using Google.Protobuf;
using WebEtcd.Node.Fairness;
using WebEtcd.Node.Limits;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Limits;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Testing;
using WebEtcd.Testing.State;

namespace WebEtcd.Node.Tests.Limits;

public sealed class FolderRateTests
{
    private readonly SteppedTime _time = new();
    private readonly EtcdStateMachine _machine = new(TestState.Options, new MemoryRevisionStore());
    private readonly MemoryShare _memory = new("writes", 1 << 20);
    private readonly FolderGuard _guard;

    public FolderRateTests()
    {
        _machine.Restore(default, 0, 0);
        _guard = new FolderGuard(_machine, _memory, _time);
    }

    [Fact]
    public void Writes_pass_for_a_second_then_wait_then_are_refused()
    {
        FolderRate rate = new(Limit(10), _time);
        double?[] waits = [.. Enumerable.Range(0, 41).Select(_ => rate.Reserve(1)?.TotalSeconds)];
        Assert.Equal([0, 0, 0.1, 3, null], new[] { waits[0], waits[9], waits[10], waits[39], waits[40] });
        Assert.Equal((30, 1), (rate.DelayedRequests, rate.RefusedRequests));
    }

    [Fact]
    public void At_twice_the_rate_a_limit_that_only_reports_counts_half_as_refused()
    {
        FolderRate rate = new(Limit(10, reportsOnly: true), _time);
        for (int i = 0; i < 2000; i++)
        {
            Assert.Equal(TimeSpan.Zero, rate.Reserve(1));
            Apply(PutOf("a/k"));
            rate.Release(1);
            _time.Advance(TimeSpan.FromMilliseconds(50));
        }

        Assert.InRange(rate.RefusedRequests, 950, 1000);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Three_members_together_keep_the_rate()
    {
        FolderUsage folder = Limit(20);
        FolderRate[] members = [new(folder, _time), new(folder, _time), new(folder, _time)];
        List<(FolderRate Member, TimeSpan Due)> waiting = [];
        for (TimeSpan now = default; now < TimeSpan.FromMinutes(5); now += TimeSpan.FromMilliseconds(20))
        {
            foreach (FolderRate member in members)
            {
                if (member.Reserve(1) is { } wait)
                {
                    waiting.Add((member, now + wait));
                }
            }

            foreach ((FolderRate member, _) in waiting.Where(write => write.Due <= now))
            {
                Apply(PutOf("a/k"));
                member.Release(1);
            }

            waiting.RemoveAll(write => write.Due <= now);
            _time.Advance(TimeSpan.FromMilliseconds(20));
        }

        Assert.InRange(folder.Puts / 300.0, 19.5, 20.7);
    }

    [Fact]
    public void Deletions_and_other_folders_are_not_limited_and_a_transaction_counts_with_its_larger_branch()
    {
        Limit(1);
        RequestOp put = new() { RequestPut = PutOf("a/k").Put };
        DeleteRangeRequest deletion = new() { Key = ByteString.CopyFromUtf8("a/k") };
        Assert.Null(_guard.FindPuts(PutOf("b/k")));
        Assert.Null(_guard.FindPuts(new InternalRaftRequest { DeleteRange = deletion }));
        Assert.Null(_guard.FindPuts(new InternalRaftRequest { Txn = new() { Success = { new RequestOp { RequestDeleteRange = deletion } } } }));
        TxnRequest txn = new() { Success = { put, put }, Failure = { put, new RequestOp { RequestTxn = new() { Success = { put, put } } } } };
        Assert.Equal(3, Assert.Single(_guard.FindPuts(new InternalRaftRequest { Txn = txn })!).Count);
    }

    [Fact]
    public async Task A_delayed_write_goes_on_in_time_and_a_refusal_has_the_text_of_etcd()
    {
        Limit(1);
        Task[] writes = [.. Enumerable.Range(0, 5).Select(_ => WaitAsync(100))];
        Assert.Equal([true, false, false, false], writes[..4].Select(write => write.IsCompleted));
        EtcdError error = (await Assert.ThrowsAsync<EtcdException>(() => writes[4])).Error;
        Assert.Equal(EtcdErrors.TooManyRequests, error with { Detail = null });
        Assert.StartsWith("The folder a/ is limited to 1 writes per second.", error.Detail, StringComparison.Ordinal);
        _time.Advance(FolderRate.MaxDelay);
        await Task.WhenAll(writes[..4]).Soon();
        Assert.Equal(0, _memory.UsedBytes);
    }

    [Fact]
    public async Task Delayed_writes_take_at_most_half_of_the_memory_for_writes()
    {
        Limit(1);
        await WaitAsync(400_000);
        Assert.False(WaitAsync(400_000).IsCompleted);
        await Assert.ThrowsAsync<EtcdException>(() => WaitAsync(400_000));
    }

    [Fact]
    public async Task A_limit_that_only_reports_delays_nothing_and_warns()
    {
        Limit(10, reportsOnly: true);
        LimitFindings findings = new(_guard);
        Assert.Empty(findings.FindProblems());
        for (int i = 0; i < 50; i++)
        {
            List<FolderPuts> puts = _guard.FindPuts(PutOf("a/k"))!;
            await _guard.WaitAsync(puts, 100, new WriteClient("", $"10.0.0.{i}", "curl"), TestContext.Current.CancellationToken).AsTask().Soon();
            Apply(PutOf("a/k"));
            FolderGuard.Release(puts);
        }

        _time.Advance(TimeSpan.FromSeconds(5));
        LimitStatus status = Assert.Single(_guard.Statuses);
        Assert.Equal((10, 30, 10), (status.WritesPerSecond, status.DelayedRequests, status.RefusedRequests));
        Assert.Equal([new LimitRefusals(LimitCause.Rate, 10, "curl, 10.0.0.49")], status.Refusals);
        Assert.Equal("The folder a/ uses 10 of 10 writes per second.", Assert.Single(findings.FindProblems()).Names);
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.Empty(findings.FindProblems());
    }

    [Fact]
    public void A_refusal_for_the_size_names_its_client_at_the_limit_that_refused()
    {
        Apply(new() { FolderLimit = new LimitRow { Folder = ByteString.CopyFromUtf8("a/"), MaxBytes = 1 } });
        Apply(new() { FolderLimit = new LimitRow { Folder = ByteString.CopyFromUtf8("a/b/"), MaxBytes = 1000 } });
        EtcdError Refuse() => _machine.Apply(_machine.AppliedIndex + 1, 1, PutOf("a/b/k"), 0).Error!;

        // This one is from before the counts began.
        Refuse();
        List<FolderPuts> puts = _guard.FindPuts(PutOf("a/b/k"))!;
        FolderGuard.OnRefused(puts, Refuse(), new WriteClient("ann", "10.0.0.1", "curl"));
        FolderGuard.OnRefused(puts, EtcdErrors.LeaseNotFound, new WriteClient("bob", "10.0.0.2", "curl"));

        LimitStatus[] statuses = [.. _guard.Statuses];
        Assert.Equal([new LimitRefusals(LimitCause.Size, 1, "ann, curl, 10.0.0.1")], statuses[0].Refusals);
        Assert.Equal((2, 0), (statuses[0].RequestsBeyondBytes, statuses[0].RefusedRequests));
        Assert.Empty(statuses[1].Refusals);
    }

    [Fact]
    public void Runs_get_the_rest_of_the_rate_and_no_write_of_a_program_waits()
    {
        FolderUsage folder = Limit(40);
        byte[][] step = [.. Enumerable.Repeat("a/k"u8.ToArray(), 20)];
        for (int tick = 0; tick < 1000; tick++)
        {
            // Three runs ask before any of their steps is applied.
            int admitted = Enumerable.Range(0, 3).Count(_ => _guard.AdmitStep(step, isOverdue: false) == TimeSpan.Zero);
            for (int i = 0; i < admitted * step.Length; i++)
            {
                Apply(PutOf("a/k"));
            }

            List<FolderPuts> puts = _guard.FindPuts(PutOf("a/k"))!;
            Assert.Equal(TimeSpan.Zero, puts[0].Rate.Reserve(1));
            Apply(PutOf("a/k"));
            FolderGuard.Release(puts);
            _time.Advance(TimeSpan.FromMilliseconds(100));
        }

        Assert.InRange(folder.Puts / 100.0, 39, 41);
    }

    [Fact]
    public void An_overdue_step_waits_only_for_other_runs_and_a_limit_that_only_reports_holds_none()
    {
        byte[][] step = ["a/k"u8.ToArray()];
        Limit(1);
        Assert.Single(_guard.RatesOf(step[0]));
        Assert.Equal(TimeSpan.Zero, _guard.FindPuts(PutOf("a/k"))![0].Rate.Reserve(1));
        Assert.NotEqual(TimeSpan.Zero, _guard.AdmitStep(step, isOverdue: false));
        Assert.Equal(TimeSpan.Zero, _guard.AdmitStep(step, isOverdue: true));
        Assert.Equal(TimeSpan.FromSeconds(1), _guard.AdmitStep(step, isOverdue: true));

        Limit(1, reportsOnly: true);
        Assert.Empty(_guard.RatesOf(step[0]));
        Assert.Equal(TimeSpan.Zero, _guard.AdmitStep([step[0], step[0]], isOverdue: false));
    }

    private static InternalRaftRequest PutOf(string key) => new() { Put = new PutRequest { Key = ByteString.CopyFromUtf8(key) } };

    private Task WaitAsync(long bytes) => _guard.WaitAsync(_guard.FindPuts(PutOf("a/k"))!, bytes, default, TestContext.Current.CancellationToken).AsTask();

    private void Apply(InternalRaftRequest request) => Assert.Null(_machine.Apply(_machine.AppliedIndex + 1, 1, request, 0).Error);

    private FolderUsage Limit(long rate, bool reportsOnly = false)
    {
        Apply(new() { FolderLimit = new LimitRow { Folder = ByteString.CopyFromUtf8("a/"), MaxWritesPerSecond = rate, ReportsOnly = reportsOnly } });
        return _machine.Limits.Folders.All[0];
    }
}
