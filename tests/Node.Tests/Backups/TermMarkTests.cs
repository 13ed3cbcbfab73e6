using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>The term marks of a running member, after compactions have deleted the times of its revisions.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class TermMarkTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-marks-");
    private readonly ShiftedTime _time = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Place => Path.Combine(_root.FullName, "place");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_a_restart_old_backups_are_pruned_unless_a_loose_end_has_another_mark(bool isForked)
    {
        var store = new ChainStore(new DirectoryPlace(Place));
        ChainFile early;
        PieceHeader header;
        await using (BackedUpNode member = await StartAsync())
        {
            await member.PutAsync("beat");
            await member.SettleAsync();
            early = Assert.Single((await store.ListAsync(Cancellation)).Chains).Last;
            header = await new BackupFileReader(store, key: null).ReadHeaderAsync(early, Cancellation);
            TermMark mark = member.Machine.Terms.MarkAt(early.To.Index, member.Machine.AppliedIndex);
            Assert.Equal((mark.Index, mark.Value), (header.TermMarkIndex, header.TermMarkValue));
            Assert.All(
                await new NoteStore(store.Place).ListAsync(Cancellation),
                stored => Assert.Equal(member.Machine.Terms.MarkAt(stored.Note.Index, ulong.MaxValue), HistoryMark.Of(stored.Note).TermMark));

            await Parallel.ForAsync(0, 4300, new ParallelOptions { MaxDegreeOfParallelism = 100 }, async (_, _) => await member.PutAsync("beat"));
            await member.SettleAsync();
            await member.CompactAsync(member.Machine.Kv.CurrentRevision);
            Assert.Equal(0, new HistoryTail(member.Machine.Kv).TimeMsOf(early.To.Revision));
        }

        string first = Assert.Single(Directory.GetFiles(Place, "*.db"));
        if (isForked)
        {
            ChainFile ofClone = early with { To = early.To with { TimeMs = early.To.TimeMs + 1 } };
            header.TermMarkValue++;
            await store.SaveAsync(ofClone, header, AsyncEnumerable.Empty<ReadOnlyMemory<byte>>(), key: null, onRead: null, Cancellation);
        }

        _time.Shift(TimeSpan.FromMinutes(1));
        await using BackedUpNode restarted = await StartAsync();
        await restarted.TakeFullBackupAsync();
        await restarted.TakeFullBackupAsync();

        Assert.Equal(isForked, File.Exists(first));
        Assert.Equal(isForked, restarted.Findings.Any(finding => finding.Title == PlaceFindings.LaterTitle));
    }

    private Task<BackedUpNode> StartAsync() =>
        BackedUpNode.StartAsync(Path.Combine(_root.FullName, "data"), _time, "--backup-dir", Place, "--backup-keep=1");
}
