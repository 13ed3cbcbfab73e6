using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Consoles;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Restores;
using WebEtcd.Node.Services;
using WebEtcd.Node.StateWorkers;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;
using WebEtcd.Testing.S3;
using static WebEtcd.Node.Tests.Backups.BackedUpNode;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>A whole member saves its changes, and the command restores them.</summary>
[Collection(nameof(S3Environment))]
[Trait(Gate.Trait, Gate.Only)]
public sealed class ContinuousBackupTests(S3Environment bucket) : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-continuous-");
    private readonly ShiftedTime _time = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Place => PathOf("place");

    private string Changes => Path.Combine(Place, ChainStore.Folder);

    public void Dispose()
    {
        _root.Delete(recursive: true);
        bucket.Reset();
    }

    [Fact]
    public async Task Each_moment_comes_back_with_hash_leases_users_limits_and_origins()
    {
        await using BackedUpNode member = await StartAsync();
        AuthNode node = member.Node;
        var txn = new TxnRequest();
        txn.Success.AddRange(Enumerable.Range(0, 100).Select(i => new RequestOp
        {
            RequestPut = new PutRequest { Key = AuthNode.Bytes($"many/{i}"), Value = AuthNode.Bytes(new string('x', 100 * i)) },
        }));
        var deletion = new DeleteRangeRequest { Key = AuthNode.Bytes("many/2"), RangeEnd = AuthNode.Bytes("many/5") };
        Func<Task>[] changes =
        [
            async () => await node.Leases.GrantAsync(new LeaseGrantRequest { ID = 7, TTL = 9000 }, CallContext.None),
            () => member.PutAsync("leased", lease: 7),
            async () => await node.Keys.TxnAsync(txn, CallContext.None),
            () => node.AddUserAsync("ann", "secret"),
            async () => await node.Keys.DeleteRangeAsync(deletion, CallContext.None),
            () => member.PutAsync("many/1", bytes: 1_400_000),
            () => member.CompactAsync(4),
            async () => await node.Leases.RevokeAsync(new LeaseRevokeRequest { ID = 7 }, CallContext.None),
            async () => await node.Get<ILimitService>().SetAsync(new FolderLimit("a/"u8.ToArray(), 1000, 0, ReportsOnly: false), CallContext.None),
            () => member.CompactAsync(member.Machine.Kv.CurrentRevision),
            () => member.PutAsync("last"),
        ];
        List<(string At, string State)> marks = [];
        foreach ((int number, Func<Task> change) in changes.Index())
        {
            await change();
            marks.Add(await member.MarkAsync());

            // Pieces have several changes, and one of them overlaps a full backup.
            await (number switch { 3 => member.TakeFullBackupAsync(), 5 or 8 => member.StepAsync(), _ => Task.CompletedTask });
        }

        await member.SettleAsync();
        foreach ((string at, string state) in marks)
        {
            Assert.Equal(state, await RestoreAsync(at));
        }

        Assert.Equal(marks[2].State, await RestoreAsync("3"));
        Assert.Equal(marks[7].State, await RestoreAsync("6"));
        Assert.Equal(marks[^1].State, await RestoreAsync("latest"));
        Assert.Empty(member.Findings);
        Assert.Matches(@"revision \d{10,16},", await RunAsync(0, "restore", Place, "--at=latest", "--data-dir", PathOf("bumped")));
    }

    [Fact]
    public async Task No_command_silently_takes_only_the_full_backup()
    {
        await using BackedUpNode member = await StartAsync();
        await member.PutAsync("key");
        await member.SettleAsync();
        using var directory = ConsoleDirectory.Create(_root.FullName);
        using var progress = new ConsoleProgress(TextWriter.Null, isTerminal: false);
        using var remarks = new StringWriter();

        BackupConsole console = await BackupConsole.RestoreAsync(ConsoleOptions.Parse([Place], _ => null), directory, remarks, progress, Cancellation);

        Assert.NotNull(Assert.IsType<OpenedBackup>(console.Current).AsOf);
        Assert.Contains("add --at latest", remarks.ToString(), StringComparison.Ordinal);
        Assert.Contains("changes are not included", await RunAsync(0, "status", Place), StringComparison.Ordinal);
        Assert.Contains($"--at latest {PathOf("copy.db")}", await RunAsync(1, "download", Place, PathOf("copy.db")), StringComparison.Ordinal);

        string refusal = await RunAsync(1, "restore", Place, "--data-dir", PathOf("full"));
        string[] choices = refusal.TrimEnd().Split("\n  webetcd snapshot ")[1..];
        Assert.Equal(2, choices.Length);
        foreach ((string choice, string count) in choices.Zip(["It has 1 key", "It has 0 keys"]))
        {
            Assert.Contains(count, await RunAsync(0, ShellWords.Of(choice)), StringComparison.Ordinal);
            Directory.Delete(PathOf("full"), recursive: true);
        }
    }

    [Fact]
    public async Task A_console_opens_a_moment()
    {
        await using BackedUpNode member = await StartAsync();
        long wanted = await member.PutAsync("key");
        await member.PutAsync("later");
        await member.SettleAsync();
        using var directory = ConsoleDirectory.Create(_root.FullName);
        using var progress = new ConsoleProgress(TextWriter.Null, isTerminal: false);
        var options = ConsoleOptions.Parse([Place, "--at", TextOf(wanted)], _ => null);

        BackupConsole console = await BackupConsole.RestoreAsync(options, directory, TextWriter.Null, progress, Cancellation);

        Assert.StartsWith($"{Place}, revision {TextOf(wanted)} of chain", console.Current.Name, StringComparison.Ordinal);
        Assert.NotNull(Assert.IsType<OpenedBackup>(console.Current).AsOf);
        Assert.NotEmpty(Directory.GetFileSystemEntries(directory.DataDirectory));
    }

    [Fact]
    public async Task A_compaction_at_the_last_revision_waits_for_the_backup_and_a_stop_saves_the_rest()
    {
        await using BackedUpNode member = await StartAsync();
        using var service = new ContinuousBackupService(member.Jobs, member.Node.Get<CompactionWorker>());
        await service.StartAsync(Cancellation);
        await member.PutAsync("key");
        await Patience.UntilAsync(() => member.Backup.State.UnsavedTime == TimeSpan.Zero);
        await member.PutAsync("key");
        long overwritten = await member.PutAsync("key");
        string state = Describe(member.Machine);
        await member.CompactAsync(await member.PutAsync("key"));
        await member.PutAsync("other");
        await service.StopAsync(Cancellation);
        Assert.Equal(0, member.Backup.State.Gaps);
        Assert.Equal(state, await RestoreAsync(TextOf(overwritten)));
        Assert.Equal(Describe(member.Machine), await RestoreAsync("latest"));
    }

    [Fact]
    public async Task A_compaction_right_after_a_start_waits_for_the_first_listing()
    {
        await (await StartAsync()).StopAsync();
        string[] flags = ["--backup-continuous", "--backup-dir", Place];
        AuthNode node = await AuthNode.StartAsync(PathOf("data"), flags, services => services.AddSingleton<TimeProvider>(_time));
        await using var member = new BackedUpNode(node, PathOf("data"), _time);
        using var service = new ContinuousBackupService(member.Jobs, node.Get<CompactionWorker>());
        Assert.False(member.Backup.DelaysCompaction);

        long overwritten = await member.PutAsync("key");
        string state = Describe(member.Machine);
        Task compaction = member.CompactAsync(await member.PutAsync("key"));
        await Patience.UntilAsync(() => member.Backup.DelaysCompaction);
        Assert.True(node.Get<CompactionWorker>().IsAwaitingBackup?.Invoke());
        await service.StartAsync(Cancellation);
        await compaction;
        await service.StopAsync(Cancellation);
        Assert.Equal(0, member.Backup.State.Gaps);
        Assert.Equal(state, await RestoreAsync(TextOf(overwritten)));
    }

    [Fact]
    public async Task A_backup_that_makes_no_progress_delays_only_one_compaction()
    {
        await using BackedUpNode member = await StartAsync();
        await member.PutAsync("key");
        using (await member.Node.Get<CompactionWorker>().HoldAsync(Cancellation))
        {
            await member.Node.Keys.CompactAsync(new CompactionRequest { Revision = await member.PutAsync("key") }, CallContext.None);
            Assert.True(member.Backup.DelaysCompaction);
        }

        await member.CompactAsync(await member.PutAsync("key"));
        Assert.False(member.Backup.DelaysCompaction);
    }

    [Fact]
    public async Task Leases_and_named_tokens_come_back_after_the_journal_has_overflowed()
    {
        await using BackedUpNode member = await StartAsync();
        AuthNode node = member.Node;
        await node.Leases.GrantAsync(new LeaseGrantRequest { ID = 7, TTL = 9000 }, CallContext.None);
        long leased = await member.PutAsync("leased", lease: 7);
        await member.PutAsync("key");
        var checkpoints = new LeaseCheckpointRequest { Checkpoints = { Enumerable.Repeat(new LeaseCheckpoint { ID = 8 }, 140_000) } };
        await node.Get<Proposer>().ProposeAsync<LeaseCheckpointResponse>(new InternalRaftRequest { LeaseCheckpoint = checkpoints }, CallContext.None);
        Assert.NotNull(Assert.Single(member.Machine.Journal!.Read(0)!.Changes).AllTables);

        await node.EnableAsync();
        await node.RevokeAsync(await node.CreateTokenAsync("root", name: "revoked"));
        await node.CreateTokenAsync("root", name: "kept");
        await member.SettleAsync();
        Assert.Contains("leased 7 ", await RestoreAsync(TextOf(leased)), StringComparison.Ordinal);

        string latest = await RestoreAsync("latest");
        Assert.Contains("\"kept\"", latest, StringComparison.Ordinal);
        Assert.DoesNotContain("\"revoked\"", latest, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_merge_that_cannot_be_read_back_leaves_the_small_pieces()
    {
        const string Folder = "s3://bucket/merged";
        bucket.Reset();
        S3Environment.GiveKeys();
        await using BackedUpNode member = await BackedUpNode.StartAsync(
            PathOf("data"), _time, $"--backup-dir={Folder}", $"--backup-s3-endpoint={bucket.Server.Url}");
        for (int i = 0; i < 2; i++)
        {
            await member.PutAsync("small");
            await member.StepAsync();
        }

        var isListed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var isReadBack = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        bucket.Server.Fault = request =>
        {
            // Only the merged piece contains both small writes.
            if (!request.StartsWith("GET ", StringComparison.Ordinal) || ChainFile.Parse(Path.GetFileName(request)) is not { From.Revision: 1, To.Revision: 3 })
            {
                return null;
            }

            isReadBack.TrySetResult();
            return new S3Fault(403, "AccessDenied", Until: isListed.Task);
        };

        // A large piece ends the run of small ones.
        await member.PutAsync("large", bytes: 1_200_000);
        await member.PutAsync("large", bytes: 1_200_000);
        await member.Backup.StepAsync(isForced: true, Cancellation);
        await isReadBack.Task.WaitAsync(Patience.Long, Cancellation);
        await member.Backup.StepAsync(isForced: true, Cancellation);
        isListed.SetResult();
        await member.Jobs.Writer!.Cleanup;
        bucket.Server.Fault = _ => null;
        Assert.Equal(Describe(member.Machine), await RestoreFromAsync(Folder, "latest", [$"--s3-endpoint={bucket.Server.Url}"]));
    }

    [Fact]
    public async Task A_place_that_is_down_is_reported_and_a_gap_is_followed_by_a_full_backup()
    {
        await using BackedUpNode member = await StartAsync();
        await member.PutAsync("key");
        await member.SettleAsync();
        Assert.Equal("A disaster would lose nothing now.", member.Backup.State.Loss);

        Directory.Move(Changes, PathOf("away"));
        await File.WriteAllTextAsync(Changes, "not a directory", Cancellation);
        long lost = await member.PutAsync("key");
        (string lostAt, _) = await member.MarkAsync();
        _time.Pass(TimeSpan.FromMinutes(1));
        await member.StepAsync();
        Assert.InRange(member.Backup.State.UnsavedTime.TotalSeconds, 60, double.MaxValue);
        await Patience.UntilAsync(() => !member.Backup.State.IsMemberStalled);
        Assert.Contains("a disaster may lose all of them", Assert.Single(member.Findings).Cause, StringComparison.Ordinal);

        await member.CompactAsync(await member.PutAsync("key"));
        File.Delete(Changes);
        Directory.Move(PathOf("away"), Changes);
        await member.SettleAsync();
        await member.PutAsync("after");
        await member.SettleAsync();
        Finding gap = Assert.Single(member.Findings);
        Assert.Equal((FindingLevel.Warning, "The continuous backup has a gap"), (gap.Level, gap.Title));
        Assert.Equal(Describe(member.Machine), await RestoreAsync("latest"));
        Assert.Contains("\n  gap\n", await RunAsync(0, "list", Place), StringComparison.Ordinal);
        Assert.Matches(@"has a gap between .+\.changes and .+\.(changes|base)", await RunAsync(4, "list", Place, "--check=all"));
        Assert.Contains("it is in a gap", await RefuseAsync(TextOf(lost)), StringComparison.Ordinal);
        Assert.Contains("it is in a gap", await RefuseAsync(lostAt), StringComparison.Ordinal);
        Assert.Contains("before the oldest full backup", await RefuseAsync("2001-01-01"), StringComparison.Ordinal);
        Assert.Contains("use --at latest", await RefuseAsync("1h"), StringComparison.Ordinal);
        Assert.Contains("after the last saved change", await RefuseAsync("999"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Other_files_replace_a_damaged_piece_and_a_damaged_full_backup()
    {
        BackedUpNode member = await StartAsync();
        await member.PutAsync("first");
        await member.StepAsync();
        _time.Shift(TimeSpan.FromSeconds(2));
        await member.TakeFullBackupAsync();
        await member.PutAsync("second");
        await member.StepAsync();
        string state = Describe(member.Machine);
        await member.StopAsync();

        // Another member has saved the same changes. Its piece begins earlier, so it is read first.
        ChainFile piece = Pieces().Single(file => file.To.Revision == 3);
        ChainFile twin = piece with { From = Pieces().Single(file => file.To.Revision == 2).From, Writer = piece.Writer + 1 };
        await File.WriteAllTextAsync(Path.Combine(Changes, twin.Name), "damaged", Cancellation);
        await File.WriteAllTextAsync(Directory.GetFiles(Place, "*.db").Max(StringComparer.Ordinal)!, "damaged", Cancellation);

        Assert.Equal(state, await RestoreAsync("latest"));
    }

    [Fact]
    public async Task A_damaged_renamed_or_missing_file_is_named_and_earlier_states_remain()
    {
        await using BackedUpNode member = await StartAsync();
        List<string> states = [];
        for (int i = 0; i < 3; i++)
        {
            await member.PutAsync("key");
            states.Add(Describe(member.Machine));
            await member.StepAsync();
        }

        string piece = Path.Combine(Changes, Pieces().Single(file => file.To.Revision == 3).Name);
        byte[] content = await File.ReadAllBytesAsync(piece, Cancellation);
        byte[] other = await File.ReadAllBytesAsync(Path.Combine(Changes, Pieces().Single(file => file.To.Revision == 4).Name), Cancellation);
        byte[][] damages = [[], content[..^1], content[..^17], [.. content[..^20], (byte)~content[^20], .. content[^19..]], other];
        foreach (byte[] damaged in damages)
        {
            await File.WriteAllBytesAsync(piece, damaged, Cancellation);
            string error = await RefuseAsync("latest");
            Assert.Contains($"{piece} is damaged", error, StringComparison.Ordinal);
            Assert.Matches(@"--at 2@\d+, of \S+, which lacks revisions 3 to 4", error);
            string list = await RunAsync(0, "list", Place);
            Assert.Contains("(revision 2)\n  gap\n", list, StringComparison.Ordinal);
            Assert.Contains($"left out: {piece} is damaged", list, StringComparison.Ordinal);
        }

        File.Delete(piece);
        Assert.Contains("a change file or their full backup is missing", await RefuseAsync("latest"), StringComparison.Ordinal);
        Assert.Equal(states[0], await RestoreAsync("2"));

        // The member notices the hole too.
        _time.Shift(TimeSpan.FromSeconds(2));
        await member.SettleAsync();
        Assert.Equal(states[2], await RestoreAsync("latest"));

        string[] backups = [.. Directory.GetFiles(Place, "*.db").Order(StringComparer.Ordinal)];
        Assert.DoesNotContain("left out", await RunAsync(0, "list", Place), StringComparison.Ordinal);
        await File.WriteAllBytesAsync(backups[1], (await File.ReadAllBytesAsync(backups[1], Cancellation))[..^4096], Cancellation);
        Assert.Contains($"left out: {backups[1]} is damaged", await RunAsync(0, "list", Place), StringComparison.Ordinal);

        var store = new ChainStore(new DirectoryPlace(Place));
        ChainReport hurried = await new ChainCheck(store, key: null, TimeSpan.Zero).RunAsync(ListAsync, Cancellation);
        Assert.Contains("not checked for damage within 0 s", hurried.Text, StringComparison.Ordinal);

        File.Copy(backups[0], backups[1], overwrite: true);
        Assert.Contains("is not the full backup that the change files build on", await RefuseAsync("latest"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_list_counts_no_file_that_has_vanished_and_fails_if_nothing_can_be_restored()
    {
        Assert.Contains("There is no continuous backup", await RunAsync(1, "list", Place), StringComparison.Ordinal);
        await using (BackedUpNode member = await StartAsync())
        {
            await member.PutAsync("key");
            await member.SettleAsync();
        }

        var store = new ChainStore(new DirectoryPlace(Place));
        PlaceListing stale = await ListAsync();
        Task<ChainReport> CheckAsync(int staleListings) => new ChainCheck(store, key: null, Timeout.InfiniteTimeSpan).RunAsync(
            async () => staleListings-- > 0 ? stale : await ListAsync(), Cancellation);

        // Another file takes the place of a listed piece, as in a merge.
        ChainReport intact = await CheckAsync(staleListings: 0);
        ChainFile piece = Pieces().Single(file => file.From.Revision == 1 && file.To.Revision == 2);
        string replacement = store.AddressOf(piece with { Writer = piece.Writer + 1 });
        File.Move(store.AddressOf(piece), replacement);
        Assert.Equal(intact, await CheckAsync(staleListings: 1));
        Assert.Contains(piece.Name, (await CheckAsync(staleListings: int.MaxValue)).Text, StringComparison.Ordinal);

        File.Delete(replacement);
        ChainReport withoutPiece = await CheckAsync(staleListings: 1);
        Assert.True(withoutPiece.IsRestorable);
        Assert.NotEqual(intact, withoutPiece);

        string[] backups = Directory.GetFiles(Place, "*.db");
        Array.ForEach(backups, backup => File.WriteAllText(backup, "damaged"));
        Assert.Contains(
            "No point in time of this continuous backup can be restored", await RunAsync(3, "list", Place), StringComparison.Ordinal);
        Array.ForEach(backups, File.Delete);
        Assert.False((await CheckAsync(staleListings: 1)).IsRestorable);
        Assert.False((await CheckAsync(staleListings: int.MaxValue)).IsRestorable);
        Assert.Contains("their full backup is missing", await RunAsync(3, "list", Place), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restart_continues_the_chain_with_the_changes_that_were_not_saved()
    {
        BackedUpNode first = await StartAsync();
        await first.PutAsync("saved");
        await first.StepAsync();
        await first.Node.Leases.GrantAsync(new LeaseGrantRequest { ID = 7, TTL = 9000 }, CallContext.None);
        await first.Node.AddUserAsync("ann", "secret");
        await first.PutAsync("unsaved", lease: 7);
        await first.StopAsync();

        await using BackedUpNode second = await StartAsync();
        await second.PutAsync("later");
        await second.SettleAsync();
        Assert.Single(Directory.GetFiles(Place, "*.db"));
        Assert.Single(Pieces().DistinctBy(file => file.Chain));
        Assert.Equal(Describe(second.Machine), await RestoreAsync("latest"));
        Assert.Contains("unsaved 7 ", await RestoreAsync("3"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task Compacted_revisions_that_a_former_leader_has_saved_are_no_gap(bool isOtherChain, bool listsFirst)
    {
        // Members that wait long for their first listing each begin a chain.
        await using BackedUpNode member = await StartAsync();
        ulong chain = ChainFile.Parse(Path.GetFileName(Directory.GetFiles(Changes)[0]))!.Chain + (isOtherChain ? 1UL : 0);
        PieceWriter writer = member.Jobs.Writer!;
        SavedBackup backup = member.FullBackups.LastSaved!;
        await writer.SaveBaseAsync(chain, backup, Cancellation);
        await member.PutAsync("key");
        long saved = await member.PutAsync("key");
        await writer.SavePieceAsync(chain, backup.Position, Cancellation);
        await member.CompactAsync(saved);
        await member.PutAsync("key");
        (string at, string state) = await member.MarkAsync();
        await member.PutAsync("key");

        await member.Backup.StepAsync(isForced: listsFirst, Cancellation);
        await member.StepAsync();

        Assert.Equal(0, member.Backup.State.Gaps);
        Assert.Equal(state, await RestoreAsync(at));
        Assert.Equal(Describe(member.Machine), await RestoreAsync("latest"));
    }

    [Fact]
    public async Task The_list_counts_the_keys_of_a_full_backup_and_not_those_that_were_written_while_it_was_saved()
    {
        const ulong Chain = 7;
        await using BackedUpNode member = await StartAsync();
        await member.PutAsync("saved");
        await member.TakeFullBackupAsync();
        await member.PutAsync("unsaved/1");
        await member.PutAsync("unsaved/2");

        await member.Jobs.Writer!.SaveBaseAsync(Chain, member.FullBackups.LastSaved!, Cancellation);

        Assert.Contains("about 1 key at its end", await RunAsync(0, "list", Place, $"--chain={Chain:x16}"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("founded again")]
    [InlineData("restored")]
    [InlineData("set back")]
    public async Task Another_history_begins_its_own_chain(string kind)
    {
        BackedUpNode first = await StartAsync();
        await first.StopAsync();
        CopyDirectory(first.Directory, PathOf("set back"));
        first = await StartAsync();
        await first.PutAsync("old");
        await first.PutAsync("old");
        (string oldAt, string oldState) = await first.MarkAsync();
        await first.SettleAsync();
        await first.StopAsync();
        string oldChain = $"{Pieces()[0].Chain:x16}";
        await RunAsync(0, "restore", Place, "--at=2", "--bump-revision=0", "--data-dir", PathOf("restored"));

        // The new history passes the end of the old one before it looks at the place.
        AuthNode unsaved = await AuthNode.StartAsync(PathOf(kind), []);
        for (int i = 0; i < 10; i++)
        {
            await unsaved.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("new") }, CallContext.None);
        }

        await unsaved.StopAsync();
        await using BackedUpNode second = await BackedUpNode.StartAsync(PathOf(kind), _time, "--backup-dir", Place);
        await second.PutAsync("new");
        await second.SettleAsync();
        Assert.Equal(2, Pieces().DistinctBy(file => file.Chain).Count());
        string newChain = (await ListAsync()).Chains[0].Name;
        Assert.Equal(Describe(second.Machine), await RestoreAsync("latest", $"--chain={newChain}"));
        Assert.Equal(oldState, await RestoreAsync(oldAt));
        Assert.Equal(oldState, await RestoreAsync("latest", $"--chain={oldChain[..8]}"));
    }

    [Fact]
    public async Task Pruning_keeps_all_that_follows_the_oldest_full_backup()
    {
        await using BackedUpNode member = await StartAsync("--backup-keep=2");
        List<(string At, string State)> marks = [];
        for (int i = 0; i < 4; i++)
        {
            await member.PutAsync("key");
            marks.Add(await member.MarkAsync());
            await member.StepAsync();
            await member.TakeFullBackupAsync();
        }

        Assert.Equal(2, Directory.GetFiles(Changes, "*.base").Length);
        Assert.Equal(5, Assert.Single(Pieces()).To.Revision);
        Assert.Equal(marks[3].State, await RestoreAsync(marks[3].At));
        Assert.Equal(marks[2].State, await RestoreAsync("4"));
        Assert.Contains("before the oldest full backup", await RefuseAsync(marks[1].At), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_bucket_gets_few_encrypted_objects_and_another_key_begins_another_chain()
    {
        const string Folder = "s3://bucket/continuous";
        const int Pieces = PieceRun.MaxPieces + 3;
        bucket.Reset();
        S3Environment.GiveKeys();
        bucket.Server.PageSize = 40;
        string keyFile = PathOf("key");
        await File.WriteAllTextAsync(keyFile, new string('1', BackupKey.MinCharacters), Cancellation);
        string[] flags = [$"--s3-endpoint={bucket.Server.Url}", $"--key-file={keyFile}"];
        await using BackedUpNode member = await BackedUpNode.StartAsync(
            PathOf("data"), _time, $"--backup-dir={Folder}", $"--backup-s3-endpoint={bucket.Server.Url}", $"--backup-key-file={keyFile}");
        string middle = "";
        for (int i = 0; i < Pieces; i++)
        {
            middle = await member.PutAsync($"visible/{i}") == 100 ? Describe(member.Machine) : middle;
            await member.StepAsync();
        }

        Assert.InRange(bucket.Server.Files.Keys.Count(name => !name.EndsWith(".json", StringComparison.Ordinal)), 3, 8);
        IEnumerable<string> requests = bucket.Server.Requests.Where(request => request.Contains(ChainStore.Folder, StringComparison.Ordinal));
        Assert.InRange(requests.Count(request => request.Contains("versions", StringComparison.Ordinal)), 1, 3);
        Assert.All(bucket.Server.Files.Values, file => Assert.Equal(-1, file.AsSpan().IndexOf("visible/"u8)));
        Assert.Equal(middle, await RestoreFromAsync(Folder, "100", flags));
        Assert.Contains("give its key", await RunAsync(1, "restore", Folder, "--at=latest", flags[0], "--data-dir", PathOf("no")), StringComparison.Ordinal);

        Assert.EndsWith("give the key with --key-file", (await RunAsync(0, "list", Folder, flags[0])).TrimEnd(), StringComparison.Ordinal);
        Assert.DoesNotContain("left out", await RunAsync(0, ["list", Folder, .. flags]), StringComparison.Ordinal);

        bucket.Server.Fault = _ => new S3Fault(403, "AccessDenied");
        await member.PutAsync("while the bucket is down");
        await member.StepAsync();
        Assert.Equal(1, member.Backup.State.UnsavedRevisions);
        Assert.Contains("lack a permission", member.Backup.State.Problem, StringComparison.Ordinal);
        bucket.Server.Fault = _ => null;
        await member.SettleAsync();
        Assert.Equal(0, member.Backup.State.Gaps);

        await File.WriteAllTextAsync(keyFile, new string('2', BackupKey.MinCharacters), Cancellation);
        Assert.Contains("not checked for damage", await RunAsync(3, ["list", Folder, .. flags]), StringComparison.Ordinal);
        await member.StepAsync();
        await member.TakeFullBackupAsync();
        await member.PutAsync("with the new key");
        await member.SettleAsync();
        string chain = ChainFile.Parse(Path.GetFileName(bucket.Server.Files.Keys.Where(name => name.EndsWith(".base.enc", StringComparison.Ordinal))
            .MaxBy(name => ChainFile.Parse(Path.GetFileName(name))!.To.TimeMs)!))!.Name[..16];
        Assert.Equal(Describe(member.Machine), await RestoreFromAsync(Folder, "latest", [.. flags, $"--chain={chain}"]));
        await RunAsync(0, ["list", Folder, .. flags]);
    }

    private static string TextOf(long revision) => revision.ToString(CultureInfo.InvariantCulture);

    private static void CopyDirectory(string source, string target)
    {
        foreach (string file in Directory.GetFiles(source, "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(target, Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }

    private string PathOf(string name) => Path.Combine(_root.FullName, name);

    private Task<PlaceListing> ListAsync() => PlaceListing.ReadAsync(new DirectoryPlace(Place), _time.GetUtcNow(), Cancellation);

    private ChainFile[] Pieces() => [.. Directory.GetFiles(Changes, "*.changes").Select(path => ChainFile.Parse(Path.GetFileName(path))!)];

    private Task<BackedUpNode> StartAsync(params string[] flags) => BackedUpNode.StartAsync(PathOf("data"), _time, ["--backup-dir", Place, .. flags]);

    private Task<string> RefuseAsync(string at) => RunAsync(1, "restore", Place, $"--at={at}", "--data-dir", PathOf("refused"));

    private Task<string> RestoreAsync(string at, params string[] flags) => RestoreFromAsync(Place, at, flags);

    private async Task<string> RestoreFromAsync(string place, string at, string[] flags)
    {
        await RunAsync(0, ["restore", place, $"--at={at}", "--bump-revision=0", "--data-dir", PathOf("target"), .. flags]);
        await using AuthNode node = await AuthNode.StartAsync(PathOf("target"), []);
        return Describe(node.Runtime.State.Machine);
    }
}
