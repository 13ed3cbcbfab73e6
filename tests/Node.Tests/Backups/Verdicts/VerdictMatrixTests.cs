using System.Text.RegularExpressions;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Restores;
using WebEtcd.Shared.Copies;

namespace WebEtcd.Node.Tests.Backups.Verdicts;

/// <summary>Crosses each kind of file with each kind of damage and read error. The list and doctor must predict the restore.</summary>
public sealed partial class VerdictMatrixTests(SavedChains chains) : IClassFixture<SavedChains>
{
    public enum Target
    {
        OldBackup,
        Backup,
        OnlyBackup,
        Base,
        OnlyBase,
        Piece,
        PieceWithTwin,
        LastPiece,
        Note,
    }

    public enum Fault
    {
        FlippedFirstByte,
        FlippedMiddleByte,
        Cut,
        Empty,
        OtherFile,
        Gone,
        Refused,
        Failing,
        Locked,
        Breaking,
        BreakingOnce,
    }

    public static MatrixTheoryData<Target, Fault, bool> Cases => new(Enum.GetValues<Target>(), Enum.GetValues<Fault>(), [false, true]);

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(Cases))]
    public async Task The_list_and_doctor_predict_the_restore(Target target, Fault fault, bool isEncrypted)
    {
        ChainCopy copy = chains.Copy(isEncrypted);
        string path = Prepare(copy, target);
        await ApplyAsync(copy, path, fault);

        // A lock is the only read error that also reaches a backup which is read in place.
        await using FileStream? owner = fault == Fault.Locked ? new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None) : null;
        bool isUnread = fault is Fault.Refused or Fault.Failing or Fault.Locked or Fault.Breaking;
        bool isFatal = fault != Fault.BreakingOnce && target is (Target.OnlyBackup or Target.OnlyBase or Target.Piece or Target.LastPiece);

        (string? keys, string refusal) = await copy.RestoreAsync();
        ChainReport latest = await copy.ListAsync(CheckScope.Latest);
        ChainReport all = await copy.ListAsync(CheckScope.All);
        CopyListing doctor = await copy.DoctorAsync();

        Assert.Equal(isFatal ? null : "abc", keys);
        Assert.Equal(isFatal, latest.Text.StartsWith("--at latest: fails", StringComparison.Ordinal));
        Assert.Equal(isFatal, all.Text.StartsWith("--at latest: fails", StringComparison.Ordinal));
        Assert.Equal(isFatal, !doctor.Copies.Any(offer => offer.Summary.Revision == 4));
        Assert.Equal(isFatal || (target == Target.Note && isUnread && fault != Fault.Refused), doctor.Faults.Count > 0);

        // A note that is gone was replaced, and a refused one may be archived.
        bool isNoticed = fault != Fault.BreakingOnce && (target != Target.Note || fault is not (Fault.Gone or Fault.Refused));
        Assert.Equal(isNoticed, all.Failure is not null);
        Assert.Equal(isNoticed && target != Target.OldBackup && (target != Target.Note || isUnread), latest.Failure is not null);
        Assert.True(!isNoticed || all.Text.Contains(path, StringComparison.Ordinal), all.Text);
        Assert.Equal(isUnread || !isFatal || target is Target.Piece or Target.LastPiece, all.IsRestorable);

        string texts = string.Join('\n', [refusal, latest.Text, latest.Failure, all.Text, all.Failure, .. doctor.Faults.Select(found => found.Text)]);
        Assert.True(!isUnread || !Accusation().IsMatch(texts), texts);
        Assert.DoesNotContain("key is wrong", texts, StringComparison.Ordinal);
        if (isFatal)
        {
            await CheckRefusalAsync(copy, refusal, doctor, path, isUnread, keys: target switch { Target.Piece => "a", Target.LastPiece => "ab", _ => null });
        }
    }

    /// <param name="keys">Those of the last state that can be reached.</param>
    private static async Task CheckRefusalAsync(ChainCopy copy, string refusal, CopyListing doctor, string path, bool isUnread, string? keys)
    {
        Assert.StartsWith(path, refusal, StringComparison.Ordinal);
        Assert.Contains(path, doctor.Faults[0].Text, StringComparison.Ordinal);
        Assert.Equal(isUnread, AdviceToRepeat().IsMatch(refusal));
        Assert.Equal(isUnread, AdviceToRepeat().IsMatch(doctor.Faults[0].Text));
        Assert.Equal(isUnread, doctor.Faults[0].IsInconclusive);
        Match last = LastState().Match(refusal);
        Assert.Equal(keys is not null, last.Success);
        if (last.Success)
        {
            Assert.Equal(keys, (await copy.RestoreAsync(last.Groups[1].Value)).Keys);
            Assert.EndsWith($"--at {last.Groups[1].Value}", Assert.Single(doctor.Copies).RestoreArguments, StringComparison.Ordinal);
            Assert.EndsWith(keys == "a" ? "lacks revisions 3 to 4." : "lacks revision 4.", refusal, StringComparison.Ordinal);
        }
    }

    private static string Prepare(ChainCopy copy, Target target)
    {
        if (target is Target.OnlyBackup or Target.OnlyBase)
        {
            File.Delete(copy.BackupOf(1));
        }

        ChainFile piece = copy.PieceOf(3);
        if (target == Target.PieceWithTwin)
        {
            // Of two equal pieces, a restore takes the one whose name comes first.
            File.Copy(copy.PathOf(piece), copy.PathOf(piece with { Writer = piece.Writer + 1 }));
            piece = copy.Files.Where(file => file.Backup is null && file.To == piece.To).MinBy(file => file.Name, StringComparer.Ordinal)!;
        }

        return target switch
        {
            Target.OldBackup => copy.BackupOf(1),
            Target.Backup or Target.OnlyBackup => copy.BackupOf(2),
            Target.Base or Target.OnlyBase => copy.PathOf(copy.BaseOf(2)),
            Target.Piece or Target.PieceWithTwin => copy.PathOf(piece),
            Target.LastPiece => copy.PathOf(copy.PieceOf(4)),
            _ => copy.Notes()[0],
        };
    }

    private static async Task ApplyAsync(ChainCopy copy, string path, Fault fault)
    {
        byte[] bytes = await File.ReadAllBytesAsync(path, TestContext.Current.CancellationToken);
        byte[] Flip(int offset) => [.. bytes[..offset], (byte)~bytes[offset], .. bytes[(offset + 1)..]];
        byte[]? damaged = fault switch
        {
            Fault.FlippedFirstByte => Flip(0),

            // A note has no checksum, so only a flip outside its strings shows.
            Fault.FlippedMiddleByte => Flip(path.EndsWith(".json", StringComparison.Ordinal) ? Array.IndexOf(bytes, (byte)':') : bytes.Length / 2),
            Fault.Cut => bytes[..(bytes.Length / 2)],
            Fault.Empty => [],
            Fault.OtherFile => await File.ReadAllBytesAsync(copy.PathOf(copy.PieceOf(2)), TestContext.Current.CancellationToken),
            _ => null,
        };
        if (damaged is not null)
        {
            await File.WriteAllBytesAsync(path, damaged, TestContext.Current.CancellationToken);
            return;
        }

        if (fault == Fault.Locked)
        {
            return;
        }

        int reads = 0;
        copy.Intercept((address, content) => address != path ? content : fault switch
        {
            Fault.Gone => FaultyPlace.Fail(content, new FileNotFoundException()),
            Fault.Refused => FaultyPlace.Fail(content, new UnauthorizedAccessException("Access is denied.")),
            Fault.Failing => FaultyPlace.Fail(content, new IOException("Input/output error")),
            _ => fault == Fault.Breaking || reads++ % 2 == 0 ? FaultyPlace.Break(content) : content,
        });
    }

    [GeneratedRegex("damaged|move |missing|gap|left out|cannot be restored")]
    private static partial Regex Accusation();

    [GeneratedRegex(@"could not be read: .*\. Try again\. The (last state|other files)")]
    private static partial Regex AdviceToRepeat();

    [GeneratedRegex("--at ([0-9@]+)")]
    private static partial Regex LastState();
}
