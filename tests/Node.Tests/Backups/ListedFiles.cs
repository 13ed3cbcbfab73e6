using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>Builds the listing of a place for the pure rules. The revision equals the index, and its time is that many seconds.</summary>
internal sealed class ListedFiles
{
    public const ulong OwnDirectory = 11;
    public const ulong OtherDirectory = 22;
    public const long Bytes = 100;

    private readonly Dictionary<ChainFile, StoredFile> _chainFiles = [];
    private readonly Dictionary<ulong, HistoryMark> _marks = [];

    /// <summary>A cluster at revision 100 whose history is complete.</summary>
    public static OwnCluster Cluster { get; } = new([OwnDirectory], 100, 100, revision => 1000 * revision);

    public Dictionary<string, StoredFile> Backups { get; } = [];

    public List<StoredNote> Notes { get; } = [];

    public HashSet<ChainFile> UnreadEnds { get; } = [];

    public Dictionary<string, BackupAbsence> Absences { get; } = [];

    public static BackupPosition At(int index) => new((ulong)index, index, 1000L * index);

    public static string NameAt(int seconds, string member = "n1") => BackupName.Of(member + "-", At(seconds).Time, isEncrypted: false);

    public static ClusterNote NoteOf(int revision, params ulong[] directoryIds) => new()
    {
        TimeMs = 1000L * revision,
        MemberId = 1,
        MemberNames = ["n1"],
        StartedMemberIds = [1],
        DirectoryIds = directoryIds,
        Index = (ulong)revision,
        Revision = revision,
        RevisionTimeMs = 1000L * revision,
        Restore = [],
        Chains = [],
        Adopted = [],
        Disowned = [],
        SeenRestores = [],
    };

    /// <summary>Adds a backup of n1 that was taken at the time of its note's revision.</summary>
    public string AddBackup(ClusterNote note) => AddBackup(NameAt((int)note.Revision), note);

    /// <param name="note">Null for a backup of a released version.</param>
    public string AddBackup(string name, ClusterNote? note)
    {
        Backups[name] = new StoredFile(name, Bytes, default);
        if (note is not null)
        {
            AddNote(note with { Backup = name, Bytes = Bytes });
        }

        return name;
    }

    public StoredNote AddNote(ClusterNote note)
    {
        Notes.Add(new StoredNote($"{note.Backup}.{Notes.Count}.json", note));
        return Notes[^1];
    }

    /// <param name="directoryId">That of the header; null if the header cannot be read.</param>
    public ChainFile AddPiece(ulong chain, int from, int to, ulong? directoryId = OwnDirectory, ulong writer = 1, string? backup = null)
    {
        var file = new ChainFile(chain, At(from), At(to), writer, IsEncrypted: false, backup);
        _chainFiles[file] = new StoredFile(file.Name, Bytes, default);
        if (directoryId is { } id && (ulong)to >= (_marks.GetValueOrDefault(chain)?.Index ?? 0))
        {
            _marks[chain] = new HistoryMark(writer, [id], (ulong)to, to, 1000L * to);
        }

        return file;
    }

    public ChainFile AddBase(ulong chain, int at, string backup, ulong? directoryId = OwnDirectory) => AddPiece(chain, at, at, directoryId, backup: backup);

    public PlaceContent List() => new(new StampedChains(Backups, _chainFiles), Notes)
    {
        ChainMarks = _marks,
        UnreadEnds = UnreadEnds,
        Absences = Absences,
    };

    /// <summary>What a command reads.</summary>
    public PlaceListing ToListing() =>
        PlaceListing.Of(List().Files, new NoteListing([.. Notes.OrderBy(stored => stored.Note.TimeMs)], []), DateTimeOffset.MaxValue.AddDays(-1));

    public Ownership Judge(OwnCluster? own = null) => new(List(), own ?? Cluster);
}
