using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Shared.Protos.Backups;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>What the listings and notes of a place show. Reading it needs no key.</summary>
/// <param name="Chains">The newest first.</param>
/// <param name="Clusters">The clusters that have left notes. Backups of releases up to 0.26.12270737 have none.</param>
/// <param name="Backups">The names of the full backups.</param>
internal sealed record PlaceListing(IReadOnlyList<BackupChain> Chains, IReadOnlyList<SavedCluster> Clusters, IReadOnlyList<string> Backups)
{
    public static PlaceListing Empty { get; } = new([], [], []);

    /// <summary>The number of keys at about the end of each chain, as far as <see cref="WithKeyCountsAsync"/> could read it.</summary>
    public IReadOnlyDictionary<ulong, long> KeyCounts { get; init; } = new Dictionary<ulong, long>();

    public IReadOnlyDictionary<ChainFile, FileStamp> Stamps { get; init; } = new Dictionary<ChainFile, FileStamp>();

    /// <summary>Those of <see cref="Backups"/> that <see cref="PlaceContent.IsCut"/> reports. They are never recommended.</summary>
    public IReadOnlyList<string> CutBackups { get; init; } = [];

    public BackupRanking Ranking { get; init; } = new([], Chains);

    /// <summary>The notes that are damaged or were not read.</summary>
    public IReadOnlyList<FileVerdict> UnusableNotes { get; init; } = [];

    /// <summary>Why clusters may be missing; null if all notes were read.</summary>
    public string? Problem => UnusableNotes.FirstOrDefault(static verdict => verdict.Kind == Verdict.NotRead)?.Problem;

    /// <summary>The highest revision that a client is known to have seen.</summary>
    public long HighestRevision => Chains.Select(static chain => chain.End.Revision)
        .Concat(Clusters.Select(static cluster => Math.Max(cluster.Revision, cluster.Restored?.StartRevision ?? 0)))
        .DefaultIfEmpty()
        .Max();

    public static async Task<PlaceListing> ReadAsync(IBackupPlace place, DateTimeOffset now, CancellationToken cancellation)
    {
        StampedChains listing = await new ChainStore(place).ListAsync(cancellation);
        return Of(listing, await new NoteStore(place).ListReadableAsync(cancellation), now);
    }

    public static PlaceListing Of(StampedChains listing, NoteListing notes, DateTimeOffset now)
    {
        BackupChain[] chains = [.. BackupChain.NewestFirst(listing.Chains, now)];
        string[] backups = listing.BackupNames;
        IReadOnlyList<Founding> foundings = Founding.Group(notes.Notes.Select(static stored => stored.Note));
        string[] cut = new PlaceContent(listing, notes.Notes).FindCutBackups();
        return new PlaceListing(chains, [.. foundings.Select(founding => SavedCluster.Of(founding, backups, cut))], backups)
        {
            CutBackups = cut,
            Ranking = new BackupRanking(notes.Notes, chains),
            Stamps = listing.Stamps,
            UnusableNotes = notes.Unusable,
        };
    }

    /// <summary>Reads the header of the file with which each chain's last restorable period ends.</summary>
    public async Task<PlaceListing> WithKeyCountsAsync(ChainStore store, BackupKey? key, CancellationToken cancellation)
    {
        Dictionary<ulong, long> counts = [];
        foreach (BackupChain chain in Chains.Where(static chain => chain.Periods.Count > 0))
        {
            ChainFile last = chain.Periods[^1].LastFile;
            try
            {
                var reader = new BackupFileReader(store, last.IsEncrypted ? key : null);
                if (await reader.ReadHeaderAsync(last, cancellation) is { HasKeyCount: true } header)
                {
                    counts[chain.Id] = header.KeyCount;
                }
            }
            catch (UnusableFileException)
            {
                // The chain has another key, or the file is damaged or merged. A check or a restore reports that.
            }
        }

        return this with { KeyCounts = counts };
    }

    /// <inheritdoc cref="SavedCopies.CompareAsync"/>
    public Task<ChainVerdict> CompareAsync(IBackupPlace place, BackupKey? key, IReadOnlyList<BackupChain> chains, CancellationToken cancellation) =>
        SavedCopies.CompareAsync(place, key, chains, Clusters.SelectMany(static cluster => cluster.Notes), cancellation);

    public SavedCluster? ClusterOf(BackupChain chain) => Clusters.FirstOrDefault(cluster => cluster.Chains.Contains(chain.Id));

    /// <summary>Whether a cluster was written to, and still has files here. Its notes stay when a person deletes its backups.</summary>
    public bool HasData(SavedCluster cluster)
    {
        BackupChain[] chains = [.. Chains.Where(chain => cluster.Chains.Contains(chain.Id))];
        return chains.Length + cluster.BackupNames.Count > 0 && (cluster.Revision > 1 || chains.Any(static chain => chain.End.Revision > 1));
    }

    /// <summary>The uncut full backups that are newer than a state of a chain by their notes, the newest first.</summary>
    public IReadOnlyList<NewerBackup> FindNewerBackups(BackupChain chain, BackupPosition end) =>
        Ranking.FindNewer(Backups.Except(CutBackups), chain, end);

    /// <summary>The chain that continues a full backup; null for none.</summary>
    public BackupChain? ChainOf(string backup) => Chains.FirstOrDefault(chain => chain.Periods.Any(period => period.Bases.Any(file => file.Backup == backup)));
}

/// <summary>A cluster that has used a place, from its founding or its restore on.</summary>
/// <param name="Restored">Null if the cluster was founded empty, or if its data is from before the record of restores.</param>
internal sealed record SavedCluster(IReadOnlySet<ulong> Chains, RestoreRecord? Restored)
{
    public IReadOnlyList<ClusterNote> Notes { get; init; } = [];

    public IReadOnlyList<string> MemberNames { get; init; } = [];

    public IReadOnlySet<ulong> StartedMemberIds { get; init; } = new HashSet<ulong>();

    /// <summary>The highest revision in its notes.</summary>
    public long Revision { get; init; }

    /// <summary>Its full backups that still exist with their size, the newest first.</summary>
    public IReadOnlyList<SavedFile> Backups { get; init; } = [];

    /// <summary>The names of all its full backups, also of those from before the notes.</summary>
    public IReadOnlySet<string> BackupNames { get; init; } = new HashSet<string>();

    public static SavedCluster Of(Founding founding, IReadOnlyList<string> existingBackups, IReadOnlyList<string> cutBackups) => new(
        founding.Chains, Lineage.ParseRestore(founding.Restore))
    {
        Notes = founding.Notes,
        MemberNames = founding.MemberNames,
        StartedMemberIds = founding.StartedMemberIds,
        Revision = founding.Revision,
        BackupNames = existingBackups.Where(founding.HasBackup).ToHashSet(),
        Backups =
        [
            .. founding.Backups.Where(note => existingBackups.Contains(note.Backup) && !cutBackups.Contains(note.Backup))
                .Select(static note => new SavedFile(note.Backup!, note.Revision, note.KeyCount)),
        ],
    };

    /// <summary>Whether this member is a founder of the restored cluster that has not started yet, and has not been replaced.</summary>
    public bool Awaits(Founders founders) => Restored is { FounderIds: { Count: > 1 } ids }
        && ids.Order().SequenceEqual(founders.Ids.Order())
        && !StartedMemberIds.Contains(founders.OwnId)
        && StartedMemberIds.All(ids.Contains);
}

internal sealed record SavedFile(string Name, long Revision, long KeyCount);

/// <summary>The members of the cluster that a restore founds.</summary>
internal sealed record Founders(IReadOnlyList<ulong> Ids, ulong OwnId);
