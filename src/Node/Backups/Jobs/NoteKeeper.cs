using WebEtcd.Node.Backups.Owners;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Backups.Jobs;

/// <summary>Writes a member's notes: one for each full backup, and one of itself that follows the members and chains. One task calls it.</summary>
internal sealed class NoteKeeper(PlaceSurveyor surveyor, IBackupMember member, EtcdStateMachine machine, TimeProvider time, Random random)
{
    /// <summary>Keeps a note small if the old backups can never be deleted.</summary>
    private const int MaxNames = 1000;

    private readonly HistoryTail _history = new(machine.Kv);

    /// <summary>Whether the last listing lacks a note of this member with the present facts.</summary>
    public bool IsOutdated => surveyor.Last is { } place && !HasCurrentNote(place);

    /// <summary>Saves this member's note. Then deletes its earlier ones and those of removed members, whose facts it contains.</summary>
    public async Task UpdateAsync(CancellationToken cancellation)
    {
        Ownership place = await surveyor.SurveyAsync(hasTimeout: false, cancellation);
        if (HasCurrentNote(place))
        {
            return;
        }

        await SaveAsync(Describe(machine.AppliedIndex, machine.Kv.CurrentRevision, machine.Kv.KeyCount), cancellation);
        await surveyor.SurveyAsync(hasTimeout: false, cancellation);
        IEnumerable<StoredNote> replaced = place.OwnNotes.Where(
            stored => IsOfThisMember(stored.Note) || (stored.Note.Backup is null && machine.Membership.IsRemoved(stored.Note.MemberId)));
        await surveyor.Notes.DeleteAsync([.. replaced.Select(stored => stored.Name)], cancellation);
    }

    /// <summary>Saves the note of a full backup, before the backup itself.</summary>
    /// <param name="storedBytes">The size that its file will have.</param>
    public Task<StoredNote> ClaimAsync(string backup, CapturedBackup state, long storedBytes, CancellationToken cancellation) =>
        SaveAsync(
            Describe(state.Index, state.Revision, state.KeyCount) with { Backup = backup, Bytes = storedBytes, Adopted = [] },
            cancellation);

    private bool IsOfThisMember(ClusterNote note) => note.Backup is null && note.MemberId == member.Identity.MemberId;

    private bool HasCurrentNote(Ownership place)
    {
        ClusterNote current = Describe(machine.AppliedIndex, machine.Kv.CurrentRevision, machine.Kv.KeyCount);
        return place.OwnNotes.Any(stored => IsOfThisMember(stored.Note) && stored.Note.HasFactsOf(current));
    }

    private Task<StoredNote> SaveAsync(ClusterNote note, CancellationToken cancellation) =>
        surveyor.Notes.SaveAsync(note, (uint)random.NextInt64(1L << 32), cancellation);

    private ClusterNote Describe(ulong index, long revision, long keyCount)
    {
        Ownership? place = surveyor.Last;
        MemberRecord[] started = [.. machine.Membership.Members.Where(row => row.IsStarted).OrderBy(row => row.Id)];
        TermMark mark = PlaceSurveyor.TermMarkAt(machine, index);
        return new ClusterNote
        {
            TimeMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
            ClusterId = member.Identity.ClusterId,
            MemberId = member.Identity.MemberId,
            MemberNames = [.. started.Select(row => row.Name).Order(StringComparer.Ordinal)],
            StartedMemberIds = [.. started.Where(row => row.DirectoryId != 0).Select(row => row.Id)],
            DirectoryIds = [.. PlaceSurveyor.DirectoriesOf(member, machine).Union(place?.Memory.DirectoryIds ?? [])],
            Index = index,
            Revision = revision,
            RevisionTimeMs = _history.TimeMsOf(revision),
            TermMarkIndex = mark.Index,
            TermMarkValue = mark.Value,
            KeyCount = keyCount,
            EmptyAtMs = surveyor.EmptyAtMs,
            Restore = surveyor.RestoreRecord,
            Chains = place?.Memory.Chains ?? [],
            Adopted = place is null ? [] : [.. FindAdopted(place).Take(MaxNames)],
            Disowned = [.. place?.Memory.Disowned.TakeLast(MaxNames) ?? []],
            SeenRestores = place is null ? [] : [.. FindOtherRestores(place).TakeLast(MaxNames).Order()],
        };
    }

    private static IEnumerable<ulong> FindOtherRestores(Ownership place) => place.Content.Notes
        .Where(stored => stored.Note.Restore.Length > 0 && place.OwnerOf(stored) == Owner.Other)
        .Select(stored => stored.Note.ClusterId)
        .Distinct();

    /// <summary>The proof for a backup from before the notes does not last, so the note keeps the result.</summary>
    private IEnumerable<string> FindAdopted(Ownership place) => PruningRules.BackupsNamed(place, surveyor.Prefixes)
        .Where(backup => backup.Owner == Owner.Own)
        .Select(backup => backup.File.Name)
        .Except(place.Content.Notes.Select(stored => stored.Note.Backup).OfType<string>());
}
