using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Navigation;

/// <summary>State of the Keys page while it restores a folder, undoes a transaction or a run, or finishes a run.</summary>
/// <param name="Prefix">The folder, in the format of <c>KeyText</c>; empty for all keys. An undo covers all folders.</param>
/// <param name="AsOf">The revision or time that is restored, as it was typed.</param>
/// <param name="Undo">Revision of the transaction whose keys are restored to the revision before it; 0 to restore all keys as of <paramref name="AsOf"/>.</param>
internal sealed record RestoreAddress(string Prefix, string AsOf, long Undo = 0)
{
    /// <summary>Restore all keys that start with <see cref="Prefix"/>, and not only its folder.</summary>
    public bool IsAnyPrefix { get; init; }

    /// <summary>Restore from a backup instead of the history.</summary>
    public bool IsFromBackup { get; init; }

    /// <summary>The run to undo, in all folders; null for none.</summary>
    public RunMark? Run { get; init; }

    /// <summary>Write the rest of <see cref="Run"/> instead of undoing it.</summary>
    public bool Finishes { get; init; }

    public bool IsUndo => Undo > 0 || Run is not null;

    public bool IsComplete => !IsFromBackup && (AsOf.Length > 0 || IsUndo);

    public string Link => PageQuery.Link(PageLinks.Restore, query => Bind(query));

    public static RestoreAddress Parse(string address) => new RestoreAddress("", "").Bind(PageQuery.Of(address));

    private RestoreAddress Bind(PageQuery query) => new(query.Text("prefix", Prefix), query.Text("asof", AsOf).Trim(), query.Number("undo", Undo))
    {
        IsAnyPrefix = query.Flag("any", IsAnyPrefix),
        IsFromBackup = query.Flag("backup", IsFromBackup),
        Run = query.Value("run", Run, RunMark.TryParse, run => run?.ToString()),
        Finishes = query.Flag("finish", Finishes),
    };
}
