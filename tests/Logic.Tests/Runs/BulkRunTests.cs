using System.Text;
using Google.Protobuf;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Runs;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Logic.Tests.Runs;

/// <summary>Plans of bulk actions, and runs after other users' changes.</summary>
public sealed class BulkRunTests
{
    private static readonly KeyRules Free = new(WriteRights.All, _ => false);

    private readonly FakeStore _store = new();
    private readonly FakeKeyValueService _keys;

    public BulkRunTests() => _keys = new FakeKeyValueService(_store);

    private static CallContext Call => new() { Cancellation = TestContext.Current.CancellationToken };

    private string Content => string.Join('|', _store.All().Select(kv => $"{KeyText.Format(kv.Key.Span)}={kv.Value.ToStringUtf8()}").Order(StringComparer.Ordinal));

    [Fact]
    public async Task Deleting_a_folder_keeps_keys_with_a_similar_name()
    {
        Fill("/a/", 100);
        _store.Put("/ab", "stays");
        BulkPlan plan = await new BulkPlanner(_keys, Free).DeleteAsync(Scope("/a/"), Call);
        Assert.Equal((100, 100, _store.Revision), (plan.Writes.Count, plan.Count(PlannedChange.Deleted), plan.Revision));
        Assert.Equal(101, _store.Count);
        BulkRunner runner = await RunAsync(plan);
        Assert.Equal(new BulkProgress(100, Done: 100), runner.Progress);
        Assert.Equal("/ab=stays", Content);
    }

    [Fact]
    public async Task Keys_that_changed_since_the_dry_run_are_skipped_alone()
    {
        Fill("/a/", 100);
        BulkPlan plan = await new BulkPlanner(_keys, Free).DeleteAsync(Scope("/a/"), Call);
        _store.Put("/a/017", "new");
        _store.Delete("/a/050");
        _keys.BeforeTxn = () => _store.Put("/a/099", "newer");
        BulkRunner runner = await RunAsync(plan);
        Assert.Equal(new BulkProgress(100, Done: 97, Skipped: 3), runner.Progress);
        Assert.Equal("/a/017=new|/a/099=newer", Content);
    }

    [Fact]
    public async Task A_copy_keeps_existing_keys()
    {
        _store.Put("/a/x", "1", lease: 7);
        _store.Put("/a/y/z", "2");
        _store.Put("/a/same", "3");
        _store.Put("/b/y/z", "other");
        _store.Put("/b/same", "3");
        BulkPlanner planner = new(_keys, Free);
        BulkPlan plan = await planner.CopyAsync(Scope("/a/"), "/b/"u8.ToArray(), new CopyOptions(Removes: false, Overwrites: false, KeepsLeases: false), Call);
        Assert.Equal([PlannedChange.Unchanged, PlannedChange.New, PlannedChange.Kept], plan.Keys.Select(key => key.Change));
        await RunAsync(plan);
        Assert.Equal("/a/same=3|/a/x=1|/a/y/z=2|/b/same=3|/b/x=1|/b/y/z=other", Content);
        Assert.Equal(0, _store.Between("/b/x"u8.ToArray(), []).Single().Lease);
    }

    [Fact]
    public async Task A_move_deletes_the_sources_and_can_keep_their_leases()
    {
        _store.Put("/a/x", "1", lease: 7);
        _store.Put("/a/same", "3");
        _store.Put("/b/same", "3");
        BulkPlan plan = await new BulkPlanner(_keys, Free).CopyAsync(Scope("/a/"), "/b/"u8.ToArray(), new CopyOptions(Removes: true, Overwrites: true, KeepsLeases: true), Call);
        BulkRunner runner = await RunAsync(plan);
        Assert.Equal(new BulkProgress(2, Done: 2), runner.Progress);
        Assert.Equal("/b/same=3|/b/x=1", Content);
        Assert.Equal(7, _store.Between("/b/x"u8.ToArray(), []).Single().Lease);
    }

    [Fact]
    public async Task A_changed_source_is_neither_copied_nor_deleted()
    {
        _store.Put("/a/x", "1");
        _store.Put("/a/y", "2");
        BulkPlan plan = await new BulkPlanner(_keys, Free).CopyAsync(Scope("/a/"), "/b/"u8.ToArray(), new CopyOptions(Removes: true, Overwrites: true, KeepsLeases: false), Call);
        _store.Put("/a/x", "new");
        BulkRunner runner = await RunAsync(plan);
        Assert.Equal(new BulkProgress(2, Done: 1, Skipped: 1), runner.Progress);
        Assert.Equal("/a/x=new|/b/y=2", Content);
    }

    [Fact]
    public async Task A_copy_cannot_overwrite_a_source()
    {
        _store.Put("/a/a/x", "1");
        _store.Put("/a/x", "2");
        await Assert.ThrowsAsync<EtcdException>(() => new BulkPlanner(_keys, Free).CopyAsync(Scope("/a/"), "/a/a/"u8.ToArray(), new CopyOptions(true, true, false), Call));
    }

    [Theory]
    [InlineData(KeyFileFormat.Json)]
    [InlineData(KeyFileFormat.Zip)]
    public async Task An_exported_folder_can_be_restored(KeyFileFormat format)
    {
        Fill("/a/", 50);
        _store.Put("/a/deep/er", "é\n");
        string before = Content;
        List<NamedValue> values = await new KeyReader(_keys).ReadAsync(Scope("/a/"), keysOnly: false, kv => new NamedValue(kv.Key.ToByteArray()["/a/".Length..], kv.Value.ToByteArray()), Call);
        KeyFile file = KeyFiles.Read("a", KeyFiles.Write(format, values));
        BulkPlanner planner = new(_keys, Free);
        await RunAsync(await planner.DeleteAsync(Scope("/a/"), Call));
        Assert.Equal("", Content);
        await RunAsync(await planner.ImportAsync(file, FolderChange.Of(file, "/a/"u8.ToArray()), overwrites: false, Call));
        Assert.Equal(before, Content);
        BulkPlan again = await planner.ImportAsync(file, FolderChange.Of(file, "/a/"u8.ToArray()), overwrites: true, Call);
        Assert.Equal((0, 51), (again.Writes.Count, again.Count(PlannedChange.Unchanged)));
    }

    [Fact]
    public async Task An_import_overwrites_only_on_request()
    {
        _store.Put("a", "old", lease: 7);
        KeyFile file = KeyFiles.Read(".env", "a=1\nb=2"u8.ToArray());
        BulkPlanner planner = new(_keys, Free);
        Assert.Equal([PlannedChange.Kept, PlannedChange.New], (await planner.ImportAsync(file, new FolderChange([], []), overwrites: false, Call)).Keys.Select(key => key.Change));
        await RunAsync(await planner.ImportAsync(file, new FolderChange([], []), overwrites: true, Call));
        Assert.Equal("a=1|b=2", Content);
    }

    [Theory]
    [InlineData("old", false, 0)]
    [InlineData("new", false, 1)]
    [InlineData("old", true, 1)]
    public async Task A_forbidden_key_counts_in_a_restore_only_if_it_may_differ(string value, bool isMasked, int count)
    {
        _store.Put("k", "old");
        long earlier = _store.Revision;
        _store.Put("k", value);
        PlannedKey key = new PlannedKey("k"u8.ToArray(), PlannedChange.Changed, _store.Revision, 0).ForbiddenUnless(isAllowed: false);
        EarlierVersions versions = new(_keys, new FakeLeaseService());
        Assert.Equal(count, (await versions.LeaveOutEqualAsync([key], earlier, _store.Revision, _ => isMasked, Call)).Count);
    }

    [Fact]
    public async Task The_dry_run_marks_keys_that_cannot_be_written()
    {
        _store.Put("/a/masked", "1");
        _store.Put("/a/open", "2");
        BulkPlanner planner = new(_keys, new KeyRules(WriteRights.All, key => ByteString.CopyFrom(key).ToStringUtf8().EndsWith("masked", StringComparison.Ordinal)));
        BulkPlan plan = await planner.CopyAsync(Scope("/a/"), "/b/"u8.ToArray(), new CopyOptions(false, false, false), Call);
        Assert.Equal([PlannedChange.Forbidden, PlannedChange.New], plan.Keys.Select(key => key.Change));
        await RunAsync(plan);
        Assert.Equal("/a/masked=1|/a/open=2|/b/open=2", Content);
    }

    [Fact]
    public async Task A_stopped_run_ends_after_its_current_transaction()
    {
        Fill("/a/", 100);
        BulkPlan plan = await new BulkPlanner(_keys, Free).DeleteAsync(Scope("/a/"), Call);
        BulkRunner runner = RunnerOf(plan);
        _keys.BeforeStep = () =>
        {
            runner.Stop();
            return Task.CompletedTask;
        };
        await runner.RunAsync(Call);
        Assert.True(runner.IsStopped);
        Assert.False(runner.IsRunning);
        Assert.Equal(32, runner.Progress.Done);
        Assert.Equal(runner.Progress.Left, _store.Count);
    }

    [Fact]
    public async Task An_error_ends_a_run_and_counts_the_keys_without_a_response()
    {
        Fill("/a/", 100);
        BulkPlan plan = await new BulkPlanner(_keys, Free).DeleteAsync(Scope("/a/"), Call);
        BulkRunner runner = RunnerOf(plan);
        _keys.BeforeStep = () => runner.Steps == 0 ? Task.CompletedTask : throw new EtcdException(StatusCode.Unavailable, "no leader");
        await runner.RunAsync(Call);
        Assert.Equal("no leader", runner.Failure?.Message);
        Assert.True(runner.Progress is { Done: > 0, Unknown: > 0, Skipped: 0 }, runner.Progress.ToString());
        Assert.Equal(100 - runner.Progress.Done, _store.Count);
    }

    private static KeyScope Scope(string folder) => new(Encoding.UTF8.GetBytes(folder), [], 0, [(Encoding.UTF8.GetBytes(folder), true)]);

    private void Fill(string folder, int count)
    {
        for (int i = 0; i < count; i++)
        {
            _store.Put($"{folder}{i:d3}", $"value {i}");
        }
    }

    private BulkRunner RunnerOf(BulkPlan plan)
    {
        FakeRunLog log = new(_store, memberId: 0) { Limits = FakeRunLog.Small };
        return new BulkRunner(_keys, new FakeLeaseService(), log, new FakeChangeLogService(_store), plan, TimeProvider.System);
    }

    private async Task<BulkRunner> RunAsync(BulkPlan plan)
    {
        BulkRunner runner = RunnerOf(plan);
        await runner.RunAsync(Call);
        Assert.Null(runner.Failure);
        return runner;
    }
}
