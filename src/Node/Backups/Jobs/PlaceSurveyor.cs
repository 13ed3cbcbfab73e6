using System.Collections.Concurrent;
using System.Collections.Immutable;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Backups.Jobs;

/// <summary>Lists a place, and reads what <see cref="Ownership"/> needs to judge its files. Thread-safe.</summary>
internal sealed partial class PlaceSurveyor(
    BackupSettings settings, IBackupPlace place, IBackupMember member, EtcdStateMachine machine, BackupKeyFile keyFile, TimeProvider time, ILogger logger)
{
    private readonly OpenWaits _listings = new(time);
    private readonly ChainStore _chains = new(place);
    private readonly HistoryTail _history = new(machine.Kv);
    private readonly Lazy<string[]> _savedEarlier = new(() => [.. member.ReadSavedBackups()]);
    private readonly ConcurrentDictionary<string, bool> _savedNow = new();
    private readonly ConcurrentDictionary<string, bool> _unread = new();
    private readonly ConcurrentDictionary<ulong, ReadMark> _marks = new();
    private readonly long _startedAt = time.GetTimestamp();
    private MissedBackups _missed = MissedBackups.None;
    private volatile FirstListing? _first;
    private volatile Ownership? _last;

    /// <summary>Those of the last listing. The dictionary is replaced, and never changed.</summary>
    private volatile Dictionary<ChainFile, ReadEnd> _looseEnds = [];

    /// <summary>What was ahead although this member was up to date; null until it has been up to date once.</summary>
    private volatile IReadOnlyList<string>? _confirmedAhead;

    public NoteStore Notes { get; } = new(place);

    public LastBackupWatch LastBackup { get; } = new(place, time, logger);

    /// <summary>Null until the place has been listed.</summary>
    public Ownership? Last => _last;

    /// <summary>Several members can use one place, so the names of backups begin with the member's name. New ones get the first prefix.</summary>
    public string[] Prefixes => BackupName.PrefixesOf(settings.MemberName, MemberNames);

    /// <summary>The record of the restore that founded the cluster. Members that joined later know it from the notes.</summary>
    public byte[] RestoreRecord =>
        OwnNotes.Select(note => note.Restore).Prepend(member.RestoreRecord).FirstOrDefault(record => record.Length > 0) ?? [];

    /// <inheritdoc cref="ClusterNote.EmptyAtMs"/>
    public long EmptyAtMs => machine.Kv.CurrentRevision == 1
        ? time.GetUtcNow().ToUnixTimeMilliseconds()
        : OwnNotes.Select(note => note.EmptyAtMs).Append(_history.TimeMsOf(2)).Max();

    private IEnumerable<ClusterNote> OwnNotes => Last?.OwnNotes.Select(stored => stored.Note) ?? [];

    private string[] MemberNames => [.. machine.Membership.Members.Select(row => row.Name).Concat(settings.FounderNames).Distinct()];

    /// <summary>
    /// The data directories of the members. Those of members that have only connected do not count: a member of an earlier founding
    /// has the same ID, and may connect too.
    /// </summary>
    public static ulong[] DirectoriesOf(IBackupMember member, EtcdStateMachine machine) =>
        [.. machine.Membership.Members.Select(row => row.DirectoryId).Prepend(member.DirectoryId).Where(id => id != 0).Distinct()];

    public static TermMark TermMarkAt(EtcdStateMachine machine, ulong index) => machine.Terms.MarkAt(index, machine.AppliedIndex);

    /// <summary>Call it before the upload. The backup does not count until <see cref="RecordBackup"/>.</summary>
    public void RecordUnread(string name) => _unread[name] = true;

    /// <summary>Remembers a saved backup, because its note may not have been saved.</summary>
    public void RecordBackup(string name)
    {
        _savedNow[name] = true;
        _unread.TryRemove(name, out _);
        LastBackup.RecordSaved(name);
    }

    /// <summary>The files that depend on this backup need not wait, once a listing lacks it.</summary>
    public void RecordDeleted(string name) => ImmutableInterlocked.Update(ref _missed, missed => missed.OnDeleted(name));

    /// <summary>Call it when the note of a backup is deleted.</summary>
    public void Forget(string name) => _unread.TryRemove(name, out _);

    /// <summary>
    /// Whether a base and its full backup exist. Null for a bucket: each request has a price there, and it cannot be unmounted.
    /// </summary>
    public bool? HasBase(ChainFile file)
    {
        using OpenWait wait = _listings.Begin();
        return place is DirectoryPlace ? File.Exists(_chains.AddressOf(file)) && File.Exists(place.AddressOf(file.Backup!)) : null;
    }

    /// <param name="hasTimeout">Whether to fail if the judgement needs a quorum, and none answers.</param>
    /// <exception cref="MemberBehindException">The timeout has passed.</exception>
    public async Task<Ownership> SurveyAsync(bool hasTimeout, CancellationToken cancellation)
    {
        string[] savedBefore = [.. _savedNow.Keys];
        (PlaceContent content, ReadEnd[] looseEnds) = await ReadAsync(cancellation);
        Ownership ownership = Judge(content, looseEnds);
        if (_confirmedAhead is { } confirmed ? ownership.AheadNames.Except(confirmed).Any() : ownership.IsAnythingAhead)
        {
            // Afterwards this member has all that the cluster had at the listing. What is still ahead has another history.
            await CatchUpAsync(hasTimeout, cancellation);
            ownership = Judge(content, looseEnds);
            _confirmedAhead = ownership.AheadNames;
        }

        foreach (string gone in savedBefore.Where(name => !content.Backups.ContainsKey(name)))
        {
            _savedNow.TryRemove(gone, out _);
        }

        IEnumerable<NamedBackup> own = PruningRules.BackupsNamed(ownership, Prefixes)
            .Where(backup => backup is { Owner: Owner.Own, IsUnread: false });
        LastBackup.Resume(_savedEarlier.Value.Concat(own.Select(backup => backup.File.Name)), content.Backups.Values);
        _first ??= new FirstListing([.. content.Backups.Keys, .. content.Chains.Select(chain => chain.Last.Name)], new MonotonicMoment(time));
        _last = ownership;
        return ownership;
    }

    /// <summary>Judges without a quorum, so files that are ahead of this member count as foreign. The result is not remembered.</summary>
    public async Task<Ownership> SurveyAloneAsync(CancellationToken cancellation)
    {
        (PlaceContent content, ReadEnd[] looseEnds) = await ReadAsync(cancellation);
        return Judge(content, looseEnds);
    }

    public Task<CopyListing> ReadCopiesAsync(IReadOnlyList<long> revisions, CancellationToken checkDeadline, CancellationToken cancellation) =>
        SavedCopies.ReadAsync(place, keyFile.Read(), settings.CommandFlags, revisions, checkDeadline, cancellation);

    public IEnumerable<Finding> FindProblems() =>
        [.. PlaceFindings.OfListing(place, _listings.Longest.Time), .. LastBackup.FindProblems(), .. FindProblemsOfFiles()];

    private async Task<(PlaceContent Content, ReadEnd[] LooseEnds)> ReadAsync(CancellationToken cancellation)
    {
        PlaceContent content = await ListAsync(cancellation);
        (ReadEnd[] looseEnds, HashSet<ChainFile> unread) = await ReadLooseEndsAsync(content, cancellation);
        return (content with { UnreadEnds = unread }, looseEnds);
    }

    private async Task CatchUpAsync(bool hasTimeout, CancellationToken cancellation)
    {
        try
        {
            await member.ConfirmAsync(hasTimeout, cancellation);
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.Timeout)
        {
            throw new MemberBehindException(place.Address);
        }
    }

    private IEnumerable<Finding> FindProblemsOfFiles()
    {
        if (Last is not { } ownership || _first is not { } first)
        {
            return [];
        }

        string[] names = MemberNames;
        string[] otherPrefixes = [.. names.Where(name => name != settings.MemberName).SelectMany(name => BackupName.PrefixesOf(name, names))];
        DateTimeOffset ownSince = OwnNotes.Select(note => DateTimeOffset.FromUnixTimeMilliseconds(note.TimeMs)).Append(first.At.WallTime).Min();
        DateTimeOffset? emptyAt = RestoreRecord.Length == 0 && EmptyAtMs is > 0 and long ms ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null;
        var view = new PlaceView(place, ownership, Prefixes, otherPrefixes, ownSince, first.Names, emptyAt);
        return PlaceFindings.Of(view, settings.KeepCount, settings.CommandFlags, time.GetUtcNow());
    }

    private Ownership Judge(PlaceContent content, ReadEnd[] looseEnds)
    {
        var own = new OwnCluster(DirectoriesOf(member, machine), machine.AppliedIndex, machine.Kv.CurrentRevision, _history.TimeMsOf)
        {
            UnannouncedIds = [.. machine.Membership.OthersThan(member.Identity.MemberId).Where(id => machine.Membership.Find(id)?.DirectoryId == 0)],
            SavedBackups = _savedEarlier.Value.Concat(_savedNow.Keys).Where(content.Backups.ContainsKey).ToHashSet(),
            TermMarkAt = index => TermMarkAt(machine, index),
        };
        LooseEnd[] ends = [.. looseEnds.Select(end => end.CompareWith(own)).OfType<LooseEnd>()];
        content = content with { ChainMarks = LooseEndRules.ChooseMarks(content.ChainMarks, ends, own) };
        return new Ownership(content, Last is { } last ? own with { Memory = last.Memory } : own);
    }

    private async Task<PlaceContent> ListAsync(CancellationToken cancellation)
    {
        for (int listing = 1; ; listing++)
        {
            try
            {
                return await ListOnceAsync(cancellation);
            }
            catch (UnusableFileException failure) when (failure.Verdict.Kind == Verdict.Gone && listing < FileCheck.MaxListings)
            {
                // The writer has merged or pruned the last piece of a chain since it was listed.
            }
        }
    }

    private async Task<PlaceContent> ListOnceAsync(CancellationToken cancellation)
    {
        using OpenWait wait = _listings.Begin();

        // A note is written before its full backup, and a base after it. In this order, a listing lacks neither for what it shows.
        StampedChains files = await _chains.ListAsync(LastBackup.ListAsync, cancellation);
        TimeSpan listedAt = time.GetElapsedTime(_startedAt);
        ImmutableInterlocked.Update(ref _missed, missed => missed.OnSeen([.. files.Backups.Keys]));
        Dictionary<ulong, HistoryMark> marks = [];
        var content = new PlaceContent(files, await Notes.ListAsync(cancellation)) { ChainMarks = marks };
        ImmutableInterlocked.Update(ref _missed, missed => missed.OnListed(content, listedAt));
        content = content with
        {
            Absences = Volatile.Read(ref _missed).Judge(listedAt, settings.AbsenceWait),
            UnreadBackups = _unread.Keys.ToHashSet(),
        };
        BackupKey? key = keyFile.Read();
        foreach (BackupChain chain in content.Chains)
        {
            StoredFile last = files.ChainFiles[chain.Last];
            try
            {
                if (!_marks.TryGetValue(chain.Id, out ReadMark? known) || known.File != last || known.Key != key)
                {
                    _marks[chain.Id] = known = new ReadMark(last, key, await ReadMarkAsync(chain.Last, key, cancellation));
                }

                if (known.Mark is { } mark)
                {
                    marks[chain.Id] = mark;
                }
            }
            catch (UnusableFileException failure) when (failure.Verdict.IsRefused)
            {
                // The chain of an earlier cluster may be archived. It is judged by the notes, and is not continued.
            }
        }

        return content;
    }

    /// <summary>Reads each header once, and none for which this member has neither a time nor a term mark any more.</summary>
    private async Task<(ReadEnd[] Read, HashSet<ChainFile> Unread)> ReadLooseEndsAsync(PlaceContent content, CancellationToken cancellation)
    {
        using OpenWait wait = _listings.Begin();
        BackupKey? key = keyFile.Read();
        List<ReadEnd> ends = [];
        HashSet<ChainFile> unread = [];
        foreach (ChainFile file in content.Chains.SelectMany(chain => chain.FindLooseEnds().Where(file => file != chain.Last)))
        {
            StoredFile stored = content.ChainFiles[file];
            try
            {
                if (_looseEnds.GetValueOrDefault(file) is { } known && known.Stored == stored)
                {
                    ends.Add(known);
                }
                else if (file.To.Revision > machine.Kv.CurrentRevision
                    || _history.TimeMsOf(file.To.Revision) != 0
                    || (file.To.Revision <= machine.Kv.CompactedRevision && TermMarkAt(machine, file.To.Index).Index > 0))
                {
                    ends.Add(new ReadEnd(file, stored, await ReadMarkAsync(file, key, cancellation)));
                }
            }
            catch (UnusableFileException failure) when (failure.Verdict is { Kind: Verdict.Gone } or { IsRefused: true })
            {
                // The file was pruned since it was listed, or is archived. A restore checks its links all the same.
            }
            catch (UnusableFileException error)
            {
                unread.Add(file);
                if (Last?.Content.UnreadEnds.Contains(file) != true)
                {
                    LogUnread(logger, _chains.AddressOf(file), error.Message);
                }
            }
        }

        _looseEnds = ends.ToDictionary(end => end.File);
        return ([.. ends], unread);
    }

    private async Task<HistoryMark?> ReadMarkAsync(ChainFile file, BackupKey? key, CancellationToken cancellation)
    {
        bool hasKey = key is not null;
        if (file.IsEncrypted != hasKey)
        {
            return null;
        }

        try
        {
            PieceHeader header = await new BackupFileReader(_chains, key).ReadHeaderAsync(file, cancellation);
            return new HistoryMark(file.Writer, header.DirectoryIds, file.To.Index, file.To.Revision, header.ToRevisionTimeMs)
            {
                TermMark = new TermMark(header.TermMarkIndex, header.TermMarkValue),
            };
        }
        catch (UnusableFileException failure) when (failure.Verdict.IsLasting)
        {
            return null;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Old backups of a chain are kept while its file {Address} cannot be read: {Reason}")]
    private static partial void LogUnread(ILogger logger, string address, string reason);

    private sealed record ReadMark(StoredFile File, BackupKey? Key, HistoryMark? Mark);

    private sealed record ReadEnd(ChainFile File, StoredFile Stored, HistoryMark? Mark)
    {
        /// <summary>It is remembered, because a compaction deletes the time that proves it.</summary>
        private volatile bool _isContradicted;

        public LooseEnd? CompareWith(OwnCluster own)
        {
            if (Mark is not null && LooseEndRules.IsContradicted(Mark, own))
            {
                _isContradicted = true;
            }

            return Mark is null ? null : new LooseEnd(File.Chain, Mark, _isContradicted);
        }
    }

    private sealed record FirstListing(HashSet<string> Names, MonotonicMoment At);
}
