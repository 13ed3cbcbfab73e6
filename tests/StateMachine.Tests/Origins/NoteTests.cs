using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Testing.State;

namespace WebEtcd.StateMachine.Tests.Origins;

/// <summary>Compares a store whose writes have notes with one that has the same writes without them.</summary>
public sealed class NoteTests
{
    private const int Writes = 5000;

    private readonly TestMachine _noted = new();
    private readonly TestMachine _plain = new();

    private long NoteBytes => IndexSize.BytesOf(_noted.Machine) - IndexSize.BytesOf(_plain.Machine);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Notes_count_in_memory_and_in_no_quota_or_hash()
    {
        Write(i => $"k{i % 10}");
        long bytes = NoteBytes;
        Assert.InRange(bytes, Writes * 256, Writes * 512);
        Assert.InRange(IndexSize.HistoryBytesOf(_noted.Machine) - IndexSize.HistoryBytesOf(_plain.Machine), bytes * 99 / 100, bytes);
        Assert.Equal(_plain.Machine.QuotaUsedBytes, _noted.Machine.QuotaUsedBytes);
        Assert.Equal(bytes, _plain.Machine.BeginRestore(_noted.Machine.SerializeTables(), _noted.Machine.AppliedIndex).ExpectedIndexBytes);

        _noted.Restart();
        _plain.Restart();
        Assert.Equal(bytes, NoteBytes);
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        Assert.Equal(_plain.Machine.HashKv(0, cancellation).Hash, _noted.Machine.HashKv(0, cancellation).Hash);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_compaction_frees_old_notes_and_keeps_that_of_a_current_value()
    {
        Write(i => i == 0 ? "kept" : "busy");
        long bytes = NoteBytes;
        _noted.Compact(_noted.Revision);
        _noted.CompactPhysically();
        Assert.InRange(_noted.Machine.Kv.Origins.Notes.Bytes, 1, bytes / 4);
        _noted.Restart();
        Assert.Equal(NoteOf(0), _noted.Machine.Browser.OriginOf(2)?.Note);
    }

    [Fact]
    public void Notes_of_current_values_are_no_history()
    {
        Write(i => $"k{i}");
        Assert.Equal(0, IndexSize.HistoryBytesOf(_noted.Machine));
        Assert.Equal(NoteBytes, IndexSize.CurrentBytesOf(_noted.Machine).KeyBytes - IndexSize.CurrentBytesOf(_plain.Machine).KeyBytes);
    }

    [Fact]
    public void A_snapshot_without_room_for_both_sets_of_notes_frees_the_old_ones_first()
    {
        Write(_ => "busy");
        EtcdStateMachine machine = _noted.Machine;
        long roomBytes = (2 * IndexSize.BytesOf(machine)) - (NoteBytes / 2);
        PendingRestore restore = machine.BeginRestore(machine.SerializeTables(), machine.AppliedIndex, () => roomBytes);
        _noted.Store.Scan(restore);
        PreparedRestore prepared = restore.Finish(_noted.Store);
        Assert.False(prepared.HasIndex);

        // Without records, the restore stops where it reads the new notes.
        _noted.Store.ReplaceBy(new MemoryRevisionStore());
        Assert.Throws<StoreMismatchException>(() => machine.Restore(prepared, 0));
        Assert.Equal(0, IndexSize.NoteBytesOf(machine));
    }

    private static string NoteOf(int write) => $"{write}".PadRight(ChangeNote.MaxBytes, '.');

    private void Write(Func<int, string> keyOf)
    {
        CallOrigin origin = new(ChangeSource.Rest, "10.0.0.7", "curl/8");
        for (int i = 0; i < Writes; i++)
        {
            _noted.Apply(new InternalRaftRequest { Put = TestMachine.PutOf(keyOf(i)), TimeMs = 1, Origin = origin.WithNote(NoteOf(i)).Encoded });
            _plain.Apply(new InternalRaftRequest { Put = TestMachine.PutOf(keyOf(i)), TimeMs = 1, Origin = origin.Encoded });
        }
    }
}
