using WebEtcd.Raft;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests;

/// <summary>A new leader replaces the entries 2 and 3, and commits its own in the same batch.</summary>
public sealed class ReplacedEntriesTests
{
    private const int Seeds = 12;
    private static readonly HardState NewState = new(2, 0, 3);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void No_crash_makes_a_replaced_entry_count_as_committed()
    {
        int incompleteBatches = 0;
        bool isComplete = false;
        for (int operation = 1; !isComplete; operation++)
        {
            for (int seed = 0; seed < Seeds; seed++)
            {
                var disk = new SimulatedDisk();
                isComplete = TryReplace(disk, operation);
                using NodeStorage storage = StorageWorld.OpenOn(disk.Restart(seed, seed == 0 ? CrashStyle.KeepAll : CrashStyle.Shuffle));
                (HardState state, IReadOnlyList<Entry> log) = (storage.Recovered.HardState, storage.Recovered.Entries);

                Assert.DoesNotContain(log.Skip(1), entry => entry.Term == 1 && entry.Index <= state.Commit);
                Assert.DoesNotContain(log, entry => entry.Term > state.Term);
                Assert.True(!isComplete || state == NewState, $"the synced hard state is {state}");
                incompleteBatches += state.Term == 2 && log[1].Term == 1 ? 1 : 0;
            }
        }

        Assert.NotEqual(0, incompleteBatches);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Replaced_entries_stay_away_when_the_log_starts_after_their_replacements(bool isContinued)
    {
        static Entry EntryOf(ulong term, ulong index) => new(term, index, EntryType.Normal, new byte[10]);

        var disk = new SimulatedDisk();
        StorageOptions options = StorageWorld.Options with { CatchUpEntries = 0 };
        Entry[] continuation = isContinued ? [EntryOf(2, 4)] : [];
        using (var before = NodeStorage.Open(options, disk, TimeProvider.System, new NullObserver()))
        {
            before.Bootstrap(StorageWorld.Identity);
            before.Append(new HardState(1, 0, 1), [EntryOf(1, 1), EntryOf(1, 2), EntryOf(1, 3), EntryOf(1, 4), EntryOf(1, 5)], sync: true);
            before.Append(NewState, [EntryOf(2, 2), EntryOf(2, 3), .. continuation], sync: true);
            await before.CheckpointAsync(appliedIndex: 3, appliedTerm: 2, revision: 1, StorageWorld.TablesOf(3));
        }

        using NodeStorage storage = StorageWorld.OpenOn(disk);
        RecoveredState recovered = storage.Recovered;
        Assert.Equal((3UL, 2UL), (recovered.LogStartIndex, recovered.LogStartTerm));
        Assert.Equal(continuation.Select(entry => (entry.Term, entry.Index)), recovered.Entries.Select(entry => (entry.Term, entry.Index)));
    }

    /// <summary>Earlier releases loaded the replaced entries 4 and 5 of such a log, and a sole voter went on after them.</summary>
    [Fact]
    public async Task A_log_that_an_earlier_release_has_continued_after_replaced_entries_still_opens()
    {
        static Entry EntryOf(ulong term, ulong index) => new(term, index, EntryType.Normal, new byte[10]);

        var disk = new SimulatedDisk();
        StorageOptions options = StorageWorld.Options with { CatchUpEntries = 0 };
        using (var before = NodeStorage.Open(options, disk, TimeProvider.System, new NullObserver()))
        {
            before.Bootstrap(StorageWorld.Identity);
            before.Append(new HardState(1, 0, 1), [EntryOf(1, 1), EntryOf(1, 2), EntryOf(1, 3), EntryOf(1, 4), EntryOf(1, 5)], sync: true);
            before.Append(NewState, [EntryOf(2, 2), EntryOf(2, 3)], sync: true);
            await before.CheckpointAsync(appliedIndex: 3, appliedTerm: 2, revision: 1, StorageWorld.TablesOf(3));
            before.Append(new HardState(3, 1, 6), [EntryOf(3, 6)], sync: true);
        }

        using NodeStorage storage = StorageWorld.OpenOn(disk);
        Assert.Equal([(1UL, 4UL), (1UL, 5UL), (3UL, 6UL)], storage.Recovered.Entries.Select(entry => (entry.Term, entry.Index)));
    }

    /// <summary>Returns false if power was lost at that operation of the batch.</summary>
    private static bool TryReplace(SimulatedDisk disk, int operation)
    {
        static Entry EntryOf(ulong term, ulong index) => new(term, index, EntryType.Normal, new byte[1500]);

        // Not disposed: that would sync the log.
        NodeStorage storage = StorageWorld.OpenOn(disk);
        storage.Bootstrap(StorageWorld.Identity);
        storage.Append(new HardState(1, 0, 1), [EntryOf(1, 1), EntryOf(1, 2), EntryOf(1, 3)], sync: true);
        disk.FailAt(disk.Operations + operation, DiskFault.Crash);
        try
        {
            storage.Append(NewState, [EntryOf(2, 2), EntryOf(2, 3)], sync: true);
            return true;
        }
        catch (Exception error) when (error is IOException or StorageException)
        {
            return false;
        }
    }
}
