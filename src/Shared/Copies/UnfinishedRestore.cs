using System.Globalization;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Copies;

/// <summary>What the restore record of a data directory says.</summary>
/// <param name="Backup">The name of the full backup, without its folder.</param>
/// <param name="Chain">The name of the continuous backup; empty if the full backup was restored as it is.</param>
/// <param name="Moment">The value of --at that gives the same state again; empty without a chain.</param>
/// <param name="Revision">The last restored revision, as the old cluster has counted it.</param>
/// <param name="StartRevision">The revision at which the restored cluster begins.</param>
public sealed record RestoreSource(string Backup, string Chain, string Moment, long Revision, long StartRevision);

/// <summary>
/// Recognizes a restore that has left out too many founders for a quorum. Restoring these is safe only while the cluster has never had a
/// leader: fresh restores have the IDs of the founders, so they would outvote a member that has later writes. The rules are pure.
/// </summary>
internal static class UnfinishedRestore
{
    /// <summary>The term of the entries that a restore writes. Every leader appends an entry of a higher term.</summary>
    private const ulong FoundingTerm = 1;

    /// <summary>Returns the founders that are still to be restored. Empty unless the restore of this copy is proven to be half-finished.</summary>
    public static AbsentMember[] FindMissing(DataCopy restored, RecoveryFacts facts)
    {
        if (restored is not { KeptFolder: null, State.RestoredFrom: { } source })
        {
            return [];
        }

        DataCopy[] copies = [.. facts.Copies.Where(copy => copy.State.ClusterId == restored.State.ClusterId)];
        bool hasNewerBackup = facts.Faults.Any(fault => fault.Revision > source.StartRevision)
            || facts.Copies.Any(copy => copy.Kind == CopyKind.Backup && IsNewer(copy, restored, source));
        if (hasNewerBackup || copies.Any(MayHaveHadLeader))
        {
            return [];
        }

        AbsentMember?[] missing =
        [
            .. restored.State.RecordedMembers
                .Where(founder => !copies.Any(copy => copy.KeptFolder is null && copy.State.MemberId == founder.Id))
                .Select(founder => facts.Absent.FirstOrDefault(absent => MemberNames.SharePeerUrl(absent.Member, founder))),
        ];
        return missing.All(absent => absent is { Absence: Absence.Empty })
            ? [.. missing.OfType<AbsentMember>().OrderBy(absent => absent.Member.Name, StringComparer.Ordinal)]
            : [];
    }

    /// <summary>Whether a half-finished restore was made from all of this backup. The backup is then no other timeline.</summary>
    public static bool IsRestored(DataCopy backup, RecoveryFacts facts) => facts.Copies.Any(copy => copy.State.RestoredFrom is { } source
        && IsSource(backup, source)
        && backup.Summary.Revision == source.Revision
        && FindMissing(copy, facts).Length > 0);

    /// <summary>The steps that restore the missing founders. Only the operator knows their directories.</summary>
    /// <param name="founders">All founders, with the names that they run under.</param>
    public static IEnumerable<RecoveryStep> ListRestores(
        DataCopy restored, IEnumerable<KnownMember> missing, IEnumerable<KnownMember> founders, RecoveryFacts facts)
    {
        RestoreSource source = restored.State.RestoredFrom!;
        string? known = facts.Copies.Where(copy => IsSource(copy, source)).Select(copy => ArgumentsOf(copy, source)).FirstOrDefault();
        string unknown = source.Chain.Length > 0
            ? CommandText.Of("LOCATION", "--chain", source.Chain, "--at", source.Moment)
            : CommandText.Of($"LOCATION/{source.Backup}");
        string bump = (source.StartRevision - source.Revision).ToString(CultureInfo.InvariantCulture);
        return missing.Select(member => RecoverySteps.RestoreFounder(
            member, founders, $"{known ?? unknown} --bump-revision {bump}", knowsLocation: known is not null, restored.State.ClusterId));
    }

    private static bool MayHaveHadLeader(DataCopy copy) =>
        copy is not { Summary.Term: FoundingTerm, State: { RestoredFrom: not null, LeaderId: 0, HasUnconfirmedLeader: false } };

    /// <summary>A change of users or leases raises only the index. Without a bump, the source has the start revision too.</summary>
    private static bool IsNewer(DataCopy backup, DataCopy restored, RestoreSource source) => backup.Summary.Revision > source.StartRevision
        || (backup.Summary.Revision == source.StartRevision && backup.AppliedIndex > restored.AppliedIndex && !IsSource(backup, source));

    private static bool IsSource(DataCopy copy, RestoreSource source) => copy.Kind == CopyKind.Backup && (source.Chain.Length > 0
        ? copy.RestoreArguments.Contains($" --chain {source.Chain} --at ", StringComparison.Ordinal)
        : Path.GetFileName(copy.Name) == source.Backup);

    /// <summary>The location and its flags, with the moment of the record. 'latest' may be another state by now.</summary>
    private static string ArgumentsOf(DataCopy backup, RestoreSource source)
    {
        string[] words = backup.RestoreArguments.Split(' ');
        if (source.Chain.Length > 0)
        {
            words[Array.LastIndexOf(words, "--at") + 1] = CommandText.Of(source.Moment);
        }

        return string.Join(' ', words);
    }
}
