using Microsoft.Extensions.Time.Testing;
using WebEtcd.Raft;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Storage.Tests;

/// <summary>When a checkpoint is due, and how much of the log it keeps for other members.</summary>
public sealed class CheckpointRuleTests
{
    private readonly SnapshotReceiver _member = new();
    private ulong _last;

    [Fact]
    public async Task A_checkpoint_is_due_after_so_many_entries_since_the_last_one()
    {
        using NodeStorage storage = _member.Open(Options(checkpointEntries: 10, catchUp: 0));
        Append(storage, 9);
        Assert.False(storage.CheckpointDue);
        Append(storage, 1);
        Assert.True(storage.CheckpointDue);
        await storage.CheckpointAsync(_last, 1, 2, new byte[1]);
        Assert.False(storage.CheckpointDue);

        // Overwritten entries count too, because they were logged. Entries that are not applied yet count from the next checkpoint on.
        Append(storage, 6);
        _last -= 4;
        Append(storage, 4);
        Assert.True(storage.CheckpointDue);
        await storage.CheckpointAsync(_last - 3, 1, 2, new byte[1]);
        Assert.False(storage.CheckpointDue);
    }

    [Fact]
    public void Without_a_bound_the_number_of_entries_does_not_matter()
    {
        using NodeStorage storage = _member.Open(Options(checkpointEntries: 0, catchUp: 0));
        Append(storage, 500);
        Assert.False(storage.CheckpointDue);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Before_a_snapshot_is_sent_a_checkpoint_is_taken_if_the_last_one_is_far_behind()
    {
        using NodeStorage storage = _member.Open(Options(checkpointEntries: 0, catchUp: 0));
        Append(storage, 9_999);
        Assert.True(storage.RefreshSnapshotAsync().IsCompleted);
        Assert.False(storage.CheckpointDue);
        Append(storage, 1);
        Task fresh = storage.RefreshSnapshotAsync();
        Assert.Equal((true, false), (storage.CheckpointDue, fresh.IsCompleted));
        await storage.CheckpointAsync(_last, 1, 2, new byte[1]);
        await fresh;
        Assert.False(storage.CheckpointDue);
        using StoredSnapshot stored = storage.OpenSnapshot(1)!;
        Assert.Equal(_last, stored.Manifest.AppliedIndex);
    }

    [Fact]
    public async Task A_checkpoint_keeps_the_entries_that_followers_may_still_need_also_over_a_restart()
    {
        using (NodeStorage storage = _member.Open(Options(checkpointEntries: 0, catchUp: 30)))
        {
            Append(storage, 20);
            await storage.CheckpointAsync(20, 1, 2, new byte[1]);
            Assert.Equal(1UL, storage.LogFirstIndex);
            Append(storage, 100);
            await storage.CheckpointAsync(110, 1, 2, new byte[1]);
            Assert.Equal(81UL, storage.LogFirstIndex);
        }

        using NodeStorage again = _member.Reopen();
        Assert.Equal((80UL, 40), (again.Recovered.LogStartIndex, again.Recovered.Entries.Count));
        Assert.Equal(81UL, again.LogFirstIndex);
    }

    [Fact]
    public async Task After_a_snapshot_the_log_begins_behind_it_and_keeps_from_there_on()
    {
        using var sender = new SnapshotSender();
        sender.Live(entries: 200);
        using StoredSnapshot stored = sender.Storage.OpenSnapshot(200)!;
        using (NodeStorage storage = _member.Open(Options(checkpointEntries: 10, catchUp: 30)))
        {
            Append(storage, 50);
            Assert.True(storage.CheckpointDue);
            SnapshotTests.Install(stored, storage);
            Assert.False(storage.CheckpointDue);
            _last = 200;
            Append(storage, 20);
            await storage.CheckpointAsync(215, 1, 2, new byte[1]);
            Assert.Equal(201UL, storage.LogFirstIndex);
            Append(storage, 30);
            await storage.CheckpointAsync(245, 1, 2, new byte[1]);
            Assert.Equal(216UL, storage.LogFirstIndex);
        }

        using NodeStorage again = _member.Reopen();
        Assert.Equal((215UL, 35), (again.Recovered.LogStartIndex, again.Recovered.Entries.Count));
        Assert.Equal(1UL, again.Recovered.LogStartTerm);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(7)]
    [InlineData(8)]
    [InlineData(9)]
    public async Task A_log_that_begins_anew_within_a_segment_never_brings_back_what_the_segment_held_before(int seed)
    {
        // Overwritten entries after the snapshot's index: they lie before the new start in the same log file.
        var random = new Random(seed);
        StorageOptions options = Options(checkpointEntries: 0, catchUp: (ulong)(seed % 2));
        using var sender = new SnapshotSender();
        for (int round = 0; round < 12; round++)
        {
            sender.Live(entries: 20 + random.Next(30));
            using StoredSnapshot stored = sender.Storage.OpenSnapshot(1)!;
            int added = random.Next(12);
            bool isCheckpointed = random.Next(2) == 0;
            _member.Restart(seed);
            using (NodeStorage storage = _member.Open(options))
            {
                _last = storage.Recovered.LogStartIndex + (ulong)storage.Recovered.Entries.Count;
                Append(storage, random.Next(60), term: (ulong)round);
                SnapshotTests.Install(stored, storage);
                _last = stored.Manifest.AppliedIndex;
                Append(storage, added, term: (ulong)round + 1);
                if (isCheckpointed && added > 0)
                {
                    await storage.CheckpointAsync(_last, (ulong)round + 1, 2, new byte[1]);
                }
            }

            _member.Restart(seed);
            using NodeStorage again = _member.Open(options);
            string where = $"seed {seed}, round {round}, {added} entries, {(isCheckpointed ? "checkpoint" : "no checkpoint")}";
            Assert.True(again.Recovered.LogStartIndex >= stored.Manifest.AppliedIndex, where);
            Assert.True(_last == again.Recovered.LogStartIndex + (ulong)again.Recovered.Entries.Count, where);
            Assert.True(again.Recovered.Entries.All(entry => entry.Term == (ulong)round + 1), where);
        }
    }

    [Fact]
    public async Task A_start_skips_old_entries_beyond_its_memory_but_none_after_the_checkpoint()
    {
        StorageOptions options = Options(checkpointEntries: 0, catchUp: 1000);
        using (NodeStorage storage = _member.Open(options))
        {
            // The first entries are skipped before the records that replace them are read.
            Append(storage, 50);
            _last = 10;
            Append(storage, 90, term: 2);
            await storage.CheckpointAsync(80, 2, 2, new byte[1]);
        }

        long entryBytes = EntryStore.BytesOf(new Entry(1, 1, EntryType.Normal, new byte[200]));
        foreach ((int memoryEntries, int startIndex) in ((int, int)[])[(1000, 0), (30, 70), (5, 80)])
        {
            using NodeStorage again = _member.Open(options with { LogMemoryBytes = memoryEntries * entryBytes });
            Assert.Equal(((ulong)startIndex, startIndex == 0 ? 0UL : 2UL), (again.Recovered.LogStartIndex, again.Recovered.LogStartTerm));
            Assert.Equal(Enumerable.Range(startIndex + 1, 100 - startIndex), again.Recovered.Entries.Select(entry => (int)entry.Index));
        }
    }

    [Fact]
    public async Task Entries_from_before_a_restart_count_towards_the_next_checkpoint()
    {
        StorageOptions options = Options(checkpointEntries: 0, catchUp: 0) with { LogMemoryBytes = 10_000 };
        using (NodeStorage storage = _member.Open(options))
        {
            Append(storage, 12);
            Assert.False(storage.CheckpointDue);
        }

        using NodeStorage again = _member.Open(options);
        Append(again, 12);
        Assert.Equal((true, false), (again.CheckpointDue, again.IsCheckpointOverdue));
        Append(again, 80);
        Assert.True(again.IsCheckpointOverdue);
        await again.CheckpointAsync(_last, 1, 2, new byte[1]);
        Assert.False(again.IsCheckpointOverdue);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(1, 1, 30)]
    [InlineData(256 << 10, 1, 120)]
    [InlineData(256 << 10, 1400, 30)]
    [InlineData(4 << 20, 1, 600)]
    public async Task The_interval_begins_with_the_first_new_entry_and_is_longer_while_the_tables_outweigh_the_log(
        int tableBytes, int entries, int seconds)
    {
        var clock = new FakeTimeProvider(DateTimeOffset.UnixEpoch);
        StorageOptions options = Options(checkpointEntries: 0, catchUp: 0) with { CheckpointInterval = TimeSpan.FromSeconds(30) };
        using (NodeStorage storage = _member.Open(options, clock))
        {
            Append(storage, 1);
            await storage.CheckpointAsync(_last, 1, 2, new byte[tableBytes]);

            // A commit index is no entry: the checkpoint would be the same.
            storage.Append(new HardState(1, 1, _last), [], sync: true);
            Assert.Null(storage.View().Wal!.DueAt);
            clock.Advance(TimeSpan.FromSeconds(3600));
            Assert.False(storage.CheckpointDue);
            Append(storage, entries);
            AssertDueInTime(storage);
        }

        using NodeStorage again = _member.Open(options, clock);
        AssertDueInTime(again);

        void AssertDueInTime(NodeStorage storage)
        {
            Assert.False(storage.CheckpointDue);
            clock.Advance(TimeSpan.FromSeconds(seconds - 1));
            Append(storage, 1);
            Assert.False(storage.CheckpointDue);
            clock.Advance(TimeSpan.FromSeconds(1));
            Assert.True(storage.CheckpointDue);
            Assert.Equal(clock.GetUtcNow(), storage.View().Wal!.DueAt);
        }
    }

    private static StorageOptions Options(long checkpointEntries, ulong catchUp) => new()
    {
        DataDirectory = StorageWorld.Root,
        WalSegmentBytes = 16 << 10,
        RevisionMemoryBytes = 1 << 14,
        RevisionSegmentBytes = 1 << 13,
        RevisionPageBits = 12,
        RevisionIndexBytes = 1 << 12,
        ReserveBytes = 1 << 16,
        CatchUpEntries = catchUp,
        CheckpointEntries = checkpointEntries,
        CheckpointInterval = TimeSpan.FromDays(1),
        InlineBackgroundWork = true,
    };

    private void Append(NodeStorage storage, int count, ulong term = 1)
    {
        for (int i = 0; i < count; i++)
        {
            _last++;
            storage.Append(new HardState(term, 1, 0), [new Entry(term, _last, EntryType.Normal, new byte[200])], sync: true);
        }
    }
}
