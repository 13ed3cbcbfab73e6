using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.StateMachine.Following;
using WebEtcd.StateMachine.Tests.Mvcc;
using WebEtcd.Testing.State;
using Phase = WebEtcd.Shared.Protos.FollowTables.Types.Phase;

namespace WebEtcd.StateMachine.Tests.Following;

/// <summary>Two state machines, of which one copies the other.</summary>
internal sealed class CopyingMachine
{
    public CopyingMachine() => Copy.Do<FollowResponse>(Of(new PhaseChange { New = new FollowTables { Phase = Phase.Copying, Source = "http://source:2379" } }));

    public TestMachine Source { get; } = new();

    public TestMachine Copy { get; } = new();

    public FollowTables State => Copy.Machine.Follow.State!;

    public static InternalRaftRequest Of(PhaseChange change) => new() { Follow = new FollowRequest { Phase = change } };

    public static InternalRaftRequest Of(CopiedRecords records) => new() { Follow = new FollowRequest { Records = records } };

    public void Send(CopiedRecords records) => Copy.Do<FollowResponse>(Of(Encoded(records)));

    public void Refuses(EtcdError error, CopiedRecords records) => Copy.Fails(error, Of(records));

    public void CopyBackup(int entryBytes = ChangeBatches.EntryBytes)
    {
        foreach (CopiedRecords entry in BackupEntries(entryBytes))
        {
            Send(entry);
        }
    }

    /// <summary>The entries of a backup. Each must be applied before the next is taken.</summary>
    public IEnumerable<CopiedRecords> BackupEntries(int entryBytes)
    {
        Assert.Null(FindConflictWith(Source));
        using var copy = new BackupCopy(
            Source.Machine.Kv.OpenHistory().Copy(), StateTables.Parser.ParseFrom(Source.Machine.DescribeTables()), Copy.Machine.Kv, Next, entryBytes);
        foreach (LeaseChange leases in copy.Leases())
        {
            Copy.Do<FollowResponse>(new InternalRaftRequest { Follow = new FollowRequest { Leases = leases } });
        }

        foreach (CopiedRecords entry in copy.EarlierRecords().Concat(copy.CompactedDeletions()).Concat(copy.LaterRecords()))
        {
            yield return entry;
        }
    }

    public long? FindConflictWith(TestMachine source) => BackupAncestry.FindConflict(
        source.Machine.Kv.OpenHistory().Copy(), StateTables.Parser.ParseFrom(source.Machine.DescribeTables()), Copy.Machine.Kv, Next);

    /// <summary>Copies all new revisions.</summary>
    public void Follow(int entryBytes = ChangeBatches.EntryBytes)
    {
        foreach (CopiedRecords entry in ChangeEntries(entryBytes))
        {
            Send(entry);
        }
    }

    public List<CopiedRecords> ChangeEntries(int entryBytes = ChangeBatches.EntryBytes)
    {
        var events = new List<Event>();
        Assert.True(Source.Machine.Kv.ReadEvents(Copy.Revision + 1, Source.Revision, int.MaxValue, events) > 0);
        return [.. ChangeBatches.Split(events, Next, entryBytes)];
    }

    public void TakeOver() => Copy.Do<FollowResponse>(Of(new PhaseChange { ExpectedPhase = Phase.Following, New = new FollowTables { Phase = Phase.Independent, Source = State.Source } }));

    /// <summary>Compares the hashes of both histories at every revision that both can read.</summary>
    public void AssertEqualHistory()
    {
        RangeChangesTests.AssertIndexListsAllEvents(Copy);
        Assert.Equal(Source.Revision, Copy.Revision);
        Assert.Equal(Source.Machine.Kv.CompactedRevision, Copy.Machine.Kv.CompactedRevision);
        for (long revision = Math.Max(2, Source.Machine.Kv.CompactedRevision); revision <= Source.Revision; revision++)
        {
            Assert.True(Source.Machine.HashKept(revision).Hash == Copy.Machine.HashKept(revision).Hash, $"The hashes differ at revision {revision}.");
        }
    }

    private Shared.Values.Revision Next => Copy.Machine.Follow.NextPosition(Copy.Revision);

    /// <summary>Members decode the entry from the log.</summary>
    private static CopiedRecords Encoded(CopiedRecords records) => CopiedRecords.Parser.ParseFrom(Google.Protobuf.MessageExtensions.ToByteArray(records));
}
