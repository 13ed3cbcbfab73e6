using static WebEtcd.Shared.Protos.Runs.RunAction;

namespace WebEtcd.Node.Tests.Writes;

/// <summary>What other features promise about every write.</summary>
public enum Promise
{
    Rights,
    AuditLog,
    FolderBytes,
    FolderRate,
    Quota,
    Author,
    Note,
    Watcher,
    ContinuousBackup,
    FollowingCopy,
    AnswerRevision,
}

/// <summary>The test of a promise for one way of writing, or the reason why that promise has no test.</summary>
internal sealed record Cell(Func<WriteLab, Way, WriteSize, Task>? Test, string Reason = "")
{
    public static Cell None(string reason) => new(null, reason);
}

/// <summary>A row of <see cref="WriteMatrix"/>.</summary>
/// <param name="PrepareAsync">Sets up the keys, and returns the write. That can be called once.</param>
internal sealed record Way(string Name, Func<WriteScene, Task<Write>> PrepareAsync, IReadOnlyDictionary<Promise, Cell> Cells)
{
    /// <summary>The action of its run; none for a single request.</summary>
    public KindOneofCase Action { get; init; }

    /// <summary>The most keys that it can write.</summary>
    public int MostKeys { get; init; } = int.MaxValue;

    public bool NeedsRoot { get; init; }
}

/// <summary>Holds each way of writing against each <see cref="Promise"/>.</summary>
internal static class WriteMatrix
{
    private static readonly Dictionary<Promise, Cell> s_all = new()
    {
        [Promise.Rights] = new(GuardPromises.OneForbiddenKeyStopsAllAsync),
        [Promise.Author] = new(RecordPromises.ChangesNameTheUserAsync),
        [Promise.Note] = new(RecordPromises.ChangesAndAuditLogHaveTheNoteAsync),
        [Promise.ContinuousBackup] = new(RecordPromises.BackupHasTheWriteAsync),
        [Promise.FollowingCopy] = new(RecordPromises.CopyHasTheWriteAsync),
        [Promise.AnswerRevision] = new(RecordPromises.AnswerNamesItsRevisionsAsync),
    };

    /// <summary>As in etcd, one request is one revision, and a watcher needs <c>fragment</c> for more than 4 MiB of it.</summary>
    private static readonly Dictionary<Promise, Cell> s_request = new(s_all)
    {
        [Promise.AuditLog] = new(RecordPromises.AuditLogNames100KeysAndCountsTheRestAsync),
        [Promise.Watcher] = new(RecordPromises.WatcherOfFragmentsGetsAllAsync),
    };

    private static readonly Dictionary<Promise, Cell> s_txn = new(s_request)
    {
        [Promise.FolderBytes] = new(GuardPromises.FolderStaysWithinItsBytesAsync),
        [Promise.FolderRate] = new(GuardPromises.RequestIsRefusedBeyondTheRateAsync),
        [Promise.Quota] = new(GuardPromises.StoreStaysWithinItsQuotaAsync),
    };

    private static readonly Dictionary<Promise, Cell> s_put = new(s_txn)
    {
        [Promise.Watcher] = new(RecordPromises.DefaultWatcherGetsAllAsync),
    };

    private static readonly Dictionary<Promise, Cell> s_deletion = new(s_request)
    {
        [Promise.FolderBytes] = new(GuardPromises.FullFolderAllowsDeletionAsync),
        [Promise.FolderRate] = new(GuardPromises.UsedUpRateAllowsDeletionAsync),
        [Promise.Quota] = new(GuardPromises.FullStoreAllowsDeletionAsync),
    };

    private static readonly Dictionary<Promise, Cell> s_run = new(s_all)
    {
        [Promise.AuditLog] = new(RecordPromises.AuditLogNamesEveryKeyAsync),
        [Promise.FolderBytes] = new(GuardPromises.FolderStaysWithinItsBytesAsync),
        [Promise.FolderRate] = new(GuardPromises.RunLeavesTheRateToProgramsAsync),
        [Promise.Quota] = new(GuardPromises.StoreStaysWithinItsQuotaAsync),
        [Promise.Watcher] = new(RecordPromises.DefaultWatcherGetsAllAsync),
    };

    private static readonly Dictionary<Promise, Cell> s_deletingRun = new(s_run)
    {
        [Promise.FolderBytes] = s_deletion[Promise.FolderBytes],
        [Promise.FolderRate] = s_deletion[Promise.FolderRate],
        [Promise.Quota] = s_deletion[Promise.Quota],
    };

    private static readonly Dictionary<Promise, Cell> s_expiry = new(s_deletion)
    {
        [Promise.Rights] = Cell.None("As in etcd, the leader ends an expired lease whoever may write its keys."),
        [Promise.Author] = new(RecordPromises.ChangesNameTheExpiryAsync),
        [Promise.Note] = Cell.None("No caller makes an expiry."),
        [Promise.AnswerRevision] = Cell.None("No caller waits for an expiry."),
    };

    public static IReadOnlyList<Way> Rows { get; } =
    [
        new("put", Ways.PutAsync, s_put) { MostKeys = 1 },
        new("transaction", Ways.TxnAsync, s_txn) { MostKeys = 128 },
        new("deletion of a range", Ways.DeleteRangeAsync, s_deletion),
        new("revocation of a lease", Ways.RevokeLeaseAsync, s_deletion),
        new("expiry of a lease", Ways.ExpireLeaseAsync, s_expiry),
        new("deletion of a folder", Ways.DeleteFolderAsync, s_deletingRun) { Action = KindOneofCase.Delete },
        new("import", Ways.ImportAsync, s_run) { Action = KindOneofCase.File },
        new("replace", scene => Ways.ReplaceAsync(scene, wholeWord: false), s_run) { Action = KindOneofCase.Replace },
        new("replace words", scene => Ways.ReplaceAsync(scene, wholeWord: true), s_run) { Action = KindOneofCase.ReplaceWords },
        new("rename", Ways.RenameAsync, s_run) { Action = KindOneofCase.Copy },
        new("promote", Ways.PromoteAsync, s_run) { Action = KindOneofCase.Copy },
        new("restore from the history", Ways.RestoreAsync, s_run) { Action = KindOneofCase.Restore },
        new("restore from a backup", Ways.RestoreBackupAsync, s_run) { Action = KindOneofCase.Backup, NeedsRoot = true },
        new("finish", Ways.FinishAsync, s_run) { Action = KindOneofCase.Copy },
        new("undo of a run", Ways.UndoRunAsync, s_run) { Action = KindOneofCase.UndoRun },
        new("undo of a change", Ways.UndoChangeAsync, s_run) { Action = KindOneofCase.UndoChange },
    ];
}
