using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;

namespace WebEtcd.Node.Restores;

/// <param name="IsRestorable">Whether any moment of any chain can be restored. Files that were not checked count by their names.</param>
/// <param name="Failure">Why the files of the scope cannot be relied on; null if all were read and are intact.</param>
internal sealed record ChainReport(string Text, bool IsRestorable, string? Failure = null);

internal enum CheckScope
{
    /// <summary>The files that <c>--at latest</c> needs.</summary>
    Latest,

    /// <summary>Those first, and then all others.</summary>
    All,
}

/// <summary>Chooses the files that <c>snapshot list</c> checks, and reports the result.</summary>
/// <param name="maxTime">Files that are not read within this time count by their names, and the list says so.</param>
internal sealed class ChainCheck(ChainStore store, BackupKey? key, TimeSpan maxTime)
{
    private const int MaxNamedFiles = 10;

    private readonly FileCheck _files = new(store, key);

    /// <summary>The beginning of the name of the chain to check; empty for all.</summary>
    public string Chain { get; init; } = "";

    public CheckScope Scope { get; init; } = CheckScope.All;

    /// <param name="listAsync">Called again if a listed file is missing, since a running cluster may have merged it into a new one.</param>
    /// <exception cref="IOException">The place has no such chain.</exception>
    public async Task<ChainReport> RunAsync(Func<Task<PlaceListing>> listAsync, CancellationToken cancellation)
    {
        PlaceListing place = await listAsync();
        using var timeout = new CancellationTokenSource(maxTime);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        for (int listing = 1; ; listing++)
        {
            _files.BeginListing();
            IReadOnlyList<BackupChain> chains = place.FindChains(Chain, store.Place.Address);
            ChainVerdict verdict = await place.CompareAsync(store.Place, key, chains, cancellation);
            LatestChoice latest = new RestoreRules().ChooseLatest(place, verdict, founders: null);
            await ReadAsync(Scope == CheckScope.Latest ? [latest.Chain] : chains, deadline.Token);
            cancellation.ThrowIfCancellationRequested();
            if (!_files.HasMissingFiles || listing == FileCheck.MaxListings)
            {
                return Report(await place.WithKeyCountsAsync(store, key, cancellation), verdict, latest);
            }

            place = await listAsync();
        }
    }

    /// <summary>The files of the last state that a chain can restore, its full backup first.</summary>
    private static IEnumerable<ChainFile> FilesOfEnd(BackupChain chain) =>
        chain.Periods is [.., { } last] ? last.FilesOfEnd : [];

    private static string ExplainRefusedKey(BackupChain chain) => $"chain {chain.Name} is not encrypted, although a key is given";

    /// <summary>In the order of their worth. A damaged full backup costs more moments than a damaged piece.</summary>
    private async Task ReadAsync(IEnumerable<BackupChain> chains, CancellationToken deadline)
    {
        BackupChain[] readable = [.. chains.Where(chain => !chain.Last.IsEncrypted || key is not null)];
        foreach (BackupChain chain in readable)
        {
            await _files.FindLastPeriodAsync(chain, deadline);
        }

        if (Scope == CheckScope.All)
        {
            await _files.ReadAsync(readable.SelectMany(static chain => chain.Files).OrderBy(static file => file.Backup is null), deadline);
            foreach (BackupChain chain in readable)
            {
                await _files.CheckEarlierLinksAsync(chain, deadline);
            }
        }
    }

    private ChainReport Report(PlaceListing place, ChainVerdict verdict, LatestChoice latest)
    {
        IReadOnlyList<BackupChain> chains = verdict.Chains;
        string? obstacle = FindObstacle(verdict, latest);
        bool hasDamage = FilesOfEnd(latest.Chain).Any(file => _files.HarmlessDamageOf(file) is not null);
        string result = obstacle ?? $"chain {latest.Chain.Name} at {latest.Chain.End}; its files {(hasDamage ? "can be used" : "are intact")}";
        List<string> lines = [$"--at latest: {result}"];
        if (latest.Outcome == LatestOutcome.Unclear)
        {
            lines.AddRange(new RestoreRequest().ChoicesOf(verdict).Select(static choice => $"  {PlaceText.FlagsOf(choice)}"));
        }

        if (RestoreRules.FindNewerBackup(place, latest.Chain) is { } newer)
        {
            lines.Add($"  the full backup {newer} is newer");
        }

        List<ChainReport> reports = [];
        foreach (BackupChain chain in chains)
        {
            reports.Add(Report(place, chain));
            lines.Add(reports[^1].Text);
            if (PlaceText.DescribeHoleBefore(chain, chains) is { } hole)
            {
                lines.Add(hole);
            }
        }

        if (Chain.Length == 0 && PlaceText.DescribeOtherBackups(place) is { Length: > 0 } others)
        {
            lines.Add(others);
        }

        string? ofChains = Scope == CheckScope.All ? reports.Select(static report => report.Failure).FirstOrDefault(static text => text is not null) : null;
        string cause = latest.Outcome == LatestOutcome.Incomplete && ofChains is not null ? $"; {ofChains}" : "";
        string? failure = obstacle is null ? ofChains : $"--at latest {obstacle}{cause}";
        return new ChainReport(string.Join('\n', lines), reports.Exists(static report => report.IsRestorable), failure);
    }

    /// <summary>Why <c>--at latest</c> fails, may fail, or needs other files; null if it works.</summary>
    private string? FindObstacle(ChainVerdict verdict, LatestChoice latest) => latest.Outcome switch
    {
        LatestOutcome.Unclear => "needs --chain, since several clusters have saved changes here",
        LatestOutcome.Incomplete => "fails, since a file is missing",
        LatestOutcome.Forked => $"fails, since {ChoiceText.Explain(verdict.Fork!, store)}",
        _ when IsKeyRefused(latest.Chain) => $"fails, since {ExplainRefusedKey(latest.Chain)}",
        _ when FilesOfEnd(latest.Chain).Any(HasProblem) => ExplainUnusableFile(latest.Chain),
        _ when !FilesOfEnd(latest.Chain).All(_files.IsChecked) => $"takes chain {latest.Chain.Name}, whose files were not all checked",
        _ => null,
    };

    private bool HasProblem(ChainFile file) => _files.ProblemOf(file) is not null;

    /// <summary>With a key, a restore refuses files that are not encrypted, because they may be forged.</summary>
    private bool IsKeyRefused(BackupChain chain) => key is not null && !chain.Last.IsEncrypted;

    /// <summary>Plans as a restore does when it meets such a file.</summary>
    private string ExplainUnusableFile(BackupChain chain) => RestorePlan.ToEndOf(chain.Periods[^1]).Without(chain, HasProblem) switch
    {
        null => "fails, since a file cannot be used",
        { } other when other.Pieces.Append(other.Base).All(_files.IsChecked) =>
            $"reaches chain {chain.Name} at {chain.End} with other files, since a file cannot be used",
        _ => "needs other files, which were not all checked, since a file cannot be used",
    };

    private ChainReport Report(PlaceListing place, BackupChain chain)
    {
        string byNames = PlaceText.Describe(place, chain, chain.Periods);
        string notChecked = $"chain {chain.Name} was not checked";
        if (chain.Last.IsEncrypted && key is null)
        {
            return new ChainReport($"{byNames}\n  not checked for damage: give the key with --key-file", chain.Periods.Count > 0, notChecked);
        }

        // Each chain of a place may have another key.
        ChainFile[] files = [.. chain.Files];
        string[] problems = [.. files.Select(_files.ProblemOf).OfType<string>()];
        if (chain.Last.IsEncrypted && !_files.HasDecrypted(chain) && problems.Length > 0)
        {
            return new ChainReport($"{byNames}\n  not checked for damage: {problems[0]}", IsRestorable: false, notChecked);
        }

        IReadOnlyList<CoveredPeriod> periods = chain.PeriodsWithout(file => _files.ProblemOf(file) is not null);
        List<string> lines = [PlaceText.Describe(place, chain, periods)];
        lines.AddRange(problems.Take(MaxNamedFiles).Select(static problem => $"  left out: {problem}"));
        if (problems.Length > 0)
        {
            lines.Add($"  files left out: {problems.Length}. Replace the damaged files or move them away, "
                + "because a restore may otherwise still use them");
        }

        if (IsKeyRefused(chain))
        {
            lines.Add("  not encrypted: to restore it, omit --key-file");
        }

        string[] harmless = [.. files.Select(_files.HarmlessDamageOf).OfType<string>()];
        lines.AddRange(harmless.Take(MaxNamedFiles).Select(static damage => $"  still usable: {damage}"));

        int uncheckedCount = files.Count(file => !_files.IsChecked(file));
        if (uncheckedCount > 0)
        {
            string limit = maxTime == Timeout.InfiniteTimeSpan ? "" : $" within {maxTime.TotalSeconds:0} s";
            lines.Add($"  not checked for damage{limit}: {uncheckedCount} of {files.Length} files; --check all reads them");
        }

        string? failure = problems.Length + harmless.Length > 0 ? $"files of chain {chain.Name} are damaged, or belong to another timeline"
            : !RestoreRules.IsCompleteToItsEnd(chain, periods) || periods.Count > 1 ? DescribeGap(chain, periods)
            : IsKeyRefused(chain) ? ExplainRefusedKey(chain)
            : uncheckedCount > 0 ? notChecked
            : null;
        return new ChainReport(string.Join('\n', lines), periods.Count > 0, failure);
    }

    /// <summary>Names the files on both sides of the first gap.</summary>
    private string DescribeGap(BackupChain chain, IReadOnlyList<CoveredPeriod> periods)
    {
        ChainFile? before = periods.Count > 0 ? periods[0].LastFile : null;
        ChainFile after = chain.Files.Where(file => before is null || file.To.Index > before.To.Index).MinBy(file => file.From.Index)
            ?? chain.Last;
        return before is null
            ? $"chain {chain.Name} has a gap: there is no full backup for {store.AddressOf(after)}"
            : $"chain {chain.Name} has a gap between {store.AddressOf(before)} and {store.AddressOf(after)}";
    }
}
