using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Following;

namespace WebEtcd.StateMachine.Tests.Following;

/// <summary>A backup of another history is recognized before it replaces keys of the copy.</summary>
public sealed class BackupAncestryTests
{
    private readonly CopyingMachine _pair = new();

    /// <summary>The copy has a=1 k=old k=new, at the revisions 2 to 4.</summary>
    public BackupAncestryTests()
    {
        Write(_pair.Source, "a=1 k=old k=new");
        _pair.CopyBackup();
    }

    [Theory]
    [InlineData("a=1 k=old k=new x=1 x=2", true, null)]
    [InlineData("a=1 k=old k=new k=newer a=2", true, null)]
    [InlineData("a=1 k=old", false, 4L)]
    [InlineData("a=1 k=old x=1 x=2 x=3", true, 3L)]
    [InlineData("a=1 k=old k=other x=1", true, 4L)]
    [InlineData("a=1 k=old k=other x=1", false, 4L)]
    [InlineData("a=2 k=old k=new x=1", true, 2L)]
    [InlineData("a=1 k=old x=1 k=new x=2", true, 5L)]
    public void A_backup_must_continue_the_copy(string writes, bool isCompacted, long? conflict)
    {
        var other = new TestMachine();
        Write(other, writes);
        if (isCompacted)
        {
            other.Do<CompactionResponse>(new InternalRaftRequest { Compaction = new CompactionRequest { Revision = other.Revision } });
        }

        Assert.Equal(conflict, _pair.FindConflictWith(other));
    }

    [Fact]
    public void The_copy_computes_the_hash_of_a_compacted_source_without_compacting()
    {
        _pair.Source.Do<CompactionResponse>(new InternalRaftRequest { Compaction = new CompactionRequest { Revision = 4 } });
        var hash = new SourceHash(Revision: 4, CompactedRevision: 4, RaisedRevision: 0, IsOfCompaction: false);
        CancellationToken cancellation = TestContext.Current.CancellationToken;

        Assert.Equal(_pair.Source.Machine.HashKept(4, cancellation).Hash, hash.Compute(_pair.Copy.Machine.Kv, cancellation));
        Assert.Equal(-1, _pair.Copy.Machine.Kv.CompactedRevision);
        Assert.Null((hash with { CompactedRevision = -1 }).Compute(_pair.Source.Machine.Kv, cancellation));
    }

    private static void Write(TestMachine machine, string writes)
    {
        foreach (string[] write in writes.Split(' ').Select(static write => write.Split('=')))
        {
            machine.Do<PutResponse>(new InternalRaftRequest { Put = TestMachine.PutOf(write[0], write[1]) });
        }
    }
}
