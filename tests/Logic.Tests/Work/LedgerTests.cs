using System.Text;
using Google.Protobuf;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Logic.Values;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Logic.Tests.Work;

/// <summary>Each test begins while other work has the value thread.</summary>
public sealed class LedgerTests : IDisposable
{
    private static CancellationToken Running => TestContext.Current.CancellationToken;

    private static CallContext Call => CallContext.None.WithCancellation(Running);

    private readonly TaskCompletionSource<bool> _released = new();
    private readonly Ledger _ledger = new(new MemoryBudget(Ceilings.HeapOf(Ceilings.MinLimitBytes)), TimeProvider.System);

    public LedgerTests() => _ = _ledger.Threads.RunOnValueThreadAsync(() => _released.Task.Result, CancellationToken.None);

    public void Dispose() => Release();

    [Fact]
    public async Task Only_a_large_tree_waits()
    {
        ValueTask<string> small = _ledger.InterpretAsync(() => Build(ValueBudget.SmallBytes), Call);
        Assert.True(small.IsCompleted);
        ValueTask<string> large = _ledger.InterpretAsync(() => Build(ValueBudget.SmallBytes + 1), Call);
        Assert.False(large.IsCompleted);
        Release();
        Assert.Equal(("built", "built"), (await small, await large.AsTask().Soon()));
    }

    [Theory]
    [InlineData(WorkThreads.PoolSteps, true)]
    [InlineData(WorkThreads.PoolSteps + 1, false)]
    public async Task The_steps_of_one_call_add_up_and_many_need_the_value_thread(int steps, bool staysOnPool) =>
        Assert.Equal(staysOnPool, await IsOnPoolAsync(() => Step(steps / 2) + Step(steps - (steps / 2))));

    [Fact]
    public async Task Much_garbage_needs_the_value_thread()
    {
        static string Allocate(int bytes) => Interpretation.Run(() => GC.AllocateUninitializedArray<byte>(bytes).Length + Step(5000), _ => "");
        Assert.True(await IsOnPoolAsync(() => Allocate(15 << 20)));
        Assert.False(await IsOnPoolAsync(() => Allocate(17 << 20)));
    }

    [Fact]
    public async Task Recognizing_and_checking_json_need_no_value_thread_but_costly_formats_and_texts_do()
    {
        byte[] resource = HardValues.Crafted["deep-resource"](1);
        Assert.True(await IsOnPoolAsync(() => (ValueText.Suggest(resource), DraftCheck.Of(Encoding.UTF8.GetString(resource), ValueFormat.Json))));
        Assert.False(await IsOnPoolAsync(() => KubernetesYaml.Of(resource)));
        Assert.False(await IsOnPoolAsync(() => DraftCheck.Of(HardValues.Repeat("#\n", 20_000), ValueFormat.Toml)));
        Assert.False(await IsOnPoolAsync(() => DraftCheck.Of(HardValues.Repeat("#\n", 40_000), ValueFormat.Yaml)));
        Assert.False(await IsOnPoolAsync(() => DraftCheck.Of($"<a>{new string('x', 60_000)}</a>", ValueFormat.Xml)));
        Assert.True(await IsOnPoolAsync(() => Secrets.Hide("a"u8, Encoding.UTF8.GetBytes("key" + HardValues.Repeat("Px", 3000)))));
        Assert.False(await IsOnPoolAsync(() => Secrets.Hide("a"u8, Encoding.UTF8.GetBytes("key" + HardValues.Repeat("Pw", 3000)))));
        Assert.False(await IsOnPoolAsync(() => Secrets.Hide(new byte[WorkThreads.PoolSteps + 1], "a"u8)));
    }

    [Fact]
    public async Task Longer_work_waits_while_the_slots_of_the_pool_are_taken()
    {
        using CountdownEvent started = new(WorkThreads.SlotCount);
        bool Hold() => Step(WorkThreads.FreeSteps + 1) != "" & started.Signal() | _released.Task.Result;
        Task<bool>[] holders =
        [
            .. Enumerable.Range(0, WorkThreads.SlotCount).Select(_ => Task.Run(() => _ledger.InterpretAsync(Hold, Call).AsTask())),
        ];
        await Patience.UntilAsync(() => started.IsSet);

        Task<string> brief = _ledger.InterpretAsync(() => Step(WorkThreads.FreeSteps), Call).AsTask();
        Task<string> longer = _ledger.InterpretAsync(() => Step(WorkThreads.FreeSteps + 1), Call).AsTask();
        Assert.Equal((true, false), (brief.IsCompleted, longer.IsCompleted));
        Assert.True(await _ledger.Threads.RunSliceAsync(() => true, Running).Soon());
        Release();
        await Task.WhenAll([longer, .. holders]).Soon();
    }

    [Fact]
    public async Task A_comparison_that_waits_still_hides_its_secrets()
    {
        DiffAllowance diffs = new(_ledger, showsSecrets: false);
        var large = ByteString.CopyFromUtf8(new string('a', 1_400_000));
        var secret = ByteString.CopyFromUtf8("password=hunter2");
        Task<string[]> waiting = diffs.CompareAsync(["a"u8.ToArray()], large, secret, isReplacement: false, CallContext.None);
        Assert.False(waiting.IsCompleted);
        Release();
        Assert.DoesNotContain("hunter2", Assert.Single(await waiting.Soon(), line => line.StartsWith('+')), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Waiting_callers_can_give_up_and_the_next_one_goes_on()
    {
        using CancellationTokenSource impatient = new();
        int runs = 0;
        Task<int>[] waiting = [.. Enumerable.Range(0, 50).Select(_ => _ledger.Threads.RunOnValueThreadAsync(() => ++runs, impatient.Token))];
        Task<string> patient = _ledger.InterpretAsync(BuildLarge, Call).AsTask();
        await impatient.CancelAsync();
        foreach (Task<int> caller in waiting)
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(caller.Soon);
        }

        Release();
        Assert.Equal("built", await patient.Soon());
        Assert.Equal(0, runs);
    }

    [Fact]
    public async Task Nested_calls_share_the_value_thread_and_a_fallback_releases_it()
    {
        Release();
        Assert.Equal("plain", await Task.Run(() => Interpretation.Run(() => BuildLarge() + BuildLarge() + Build(1L << 40), _ => "plain")).Soon());
        Assert.Equal("built", await Task.Run(BuildLarge).Soon());
    }

    [Theory]
    [InlineData(Grant.FreeBytes, 1, 1)]
    [InlineData(Grant.FreeBytes + 1, 1, 2)]
    [InlineData(1, ValueBudget.SmallBytes + 1, 2)]
    public async Task A_read_is_repeated_with_a_grant_only_if_it_meets_something_large(int valueBytes, int treeBytes, int expectedReads)
    {
        Release();
        int reads = 0;
        Task<string> Read()
        {
            reads++;
            Grant.Expect(valueBytes);
            return _ledger.InterpretAsync(() => Build(treeBytes), Call).AsTask();
        }

        // A nested read leaves the repetition to the outer one.
        int outerReads = 0;
        Task<string> ReadOuter()
        {
            outerReads++;
            return _ledger.ReadAsync(Read, Call);
        }

        Assert.Equal("built", await _ledger.ReadAsync(ReadOuter, Call).Soon());
        Assert.Equal((expectedReads, expectedReads), (reads, outerReads));
    }

    [Fact]
    public async Task A_call_with_a_grant_waits_for_no_other_and_its_tasks_do_not_keep_the_grant()
    {
        TaskCompletionSource ended = new();
        Task<Grant?> later = await _ledger.RunAsync(
            WorkKind.LargeFile,
            async () =>
            {
                Assert.Equal(1, await _ledger.RunAsync(WorkKind.LargeFile, () => Task.FromResult(_ledger.Grants.Running), Call).Soon());
                Assert.Equal([1], await _ledger.StreamAsync(WorkKind.Search, new[] { 1 }.ToAsyncEnumerable, Call).ToListAsync(Running));
                return Task.Run(async () =>
                {
                    await ended.Task;
                    return Grant.Current;
                });
            },
            Call);

        ended.SetResult();
        Assert.Null(await later.Soon());
    }

    [Theory]
    [InlineData((8 << 20) / 3, "built with 8")]
    [InlineData(((8 << 20) / 3) + 1, "built with 48")]
    [InlineData(24 << 20, "built with 48")]
    [InlineData((24 << 20) + 1, "plain with 8")]
    public async Task Work_that_outgrows_its_grant_is_repeated_and_its_limit_is_that_of_the_largest(int treeBytes, string expected)
    {
        Release();
        async Task<string> Search() => $"{await _ledger.InterpretAsync(() => Build(treeBytes), Call)} with {_ledger.Memory.Work.UsedBytes >> 20}";
        Assert.Equal(expected, await _ledger.RunAsync(WorkKind.Search, Search, Call).Soon());
    }

    [Fact]
    public async Task Nested_work_of_a_larger_kind_repeats_the_outer_work()
    {
        Task<long> Nested() => _ledger.RunAsync(WorkKind.Pattern, () => Task.FromResult(Grant.Current!.Bytes), Call);
        Assert.Equal(48 << 20, await _ledger.RunAsync(WorkKind.Search, Nested, Call).Soon());
    }

    [Fact]
    public async Task Work_that_has_the_value_thread_ends_before_its_caller_is_canceled()
    {
        Release();
        using CancellationTokenSource caller = new();
        Task<bool> running = _ledger.Threads.RunOnValueThreadAsync(
            () =>
            {
                caller.Cancel();
                return true;
            },
            caller.Token);
        Assert.True(await running.Soon());
    }

    private async Task<bool> IsOnPoolAsync<T>(Func<T> work) => (await _ledger.Threads.TryOnPoolAsync(work, Running)).IsDone;

    private static string Step(long steps) => Interpretation.Run(
        () =>
        {
            ValueBudget.Step(steps);
            return "done";
        },
        _ => "plain");

    private static string BuildLarge() => Build(ValueBudget.SmallBytes + 1);

    private static string Build(long bytes) => Interpretation.Run(
        () =>
        {
            ValueBudget.Build(bytes);
            return "built";
        },
        _ => "plain");

    private void Release() => _released.TrySetResult(true);
}
