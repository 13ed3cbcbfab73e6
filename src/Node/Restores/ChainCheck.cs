using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Backups.Verdicts;

namespace WebEtcd.Node.Restores;

/// <param name="IsRestorable">Whether any moment of any chain can be restored. Files that were not checked or not read count by their names.</param>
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

    private readonly FileCheck _encrypted = new(new BackupFileReader(store, key));

    /// <summary>A restore with a key refuses these chains, but the list still shows whether they are intact.</summary>
    private readonly FileCheck _unencrypted = new(new BackupFileReader(store, key: null));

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
            _encrypted.OnListed(place.Stamps);
            _unencrypted.OnListed(place.Stamps);
            IReadOnlyList<BackupChain> chains = place.FindChains(Chain, store.Place.Address);
            ChainVerdict verdict = await place.CompareAsync(store.Place, key, chains, cancellation);
            var rules = new RestoreRules();
            LatestChoice latest = Chain.Length > 0
                ? rules.ChooseLatest(place, verdict, founders: null)
                : rules.ChooseLatestOfAll(place, verdict, founders: null);
            bool takesFile = latest.Outcome == LatestOutcome.FullBackup;
            FileVerdict? ofFile = takesFile ? await JudgeBackupAsync(latest.Backups[0].Name, deadline.Token) : null;
            await ReadAsync(Scope == CheckScope.All ? chains : takesFile ? [] : [latest.Chain], deadline.Token);
            cancellation.ThrowIfCancellationRequested();
            foreach (BackupChain chain in chains)
            {
                FilesOf(chain).LeaveOutUnchecked(chain, place.CutBackups);
            }

            bool hasGoneFiles = _encrypted.Verdicts.HasGoneFiles || _unencrypted.Verdicts.HasGoneFiles || ofFile?.Kind == Verdict.Gone;
            if (!hasGoneFiles || listing == FileCheck.MaxListings)
            {
                return Report(await place.WithKeyCountsAsync(store, key, cancellation), verdict, latest, ofFile);
            }

            place = await listAsync();
        }
    }

    private static string ExplainRefusedKey(BackupChain chain) => $"chain {chain.Name} is not encrypted, although a key is given";

    private static IEnumerable<string> Name(string label, IEnumerable<FileVerdict> verdicts) =>
        verdicts.Take(MaxNamedFiles).Select(verdict => $"  {label}: {verdict.Problem}");

    private FileCheck FilesOf(BackupChain chain) => chain.Last.IsEncrypted ? _encrypted : _unencrypted;

    /// <summary>Returns null if the file was not read before the deadline.</summary>
    private async Task<FileVerdict?> JudgeBackupAsync(string name, CancellationToken deadline)
    {
        try
        {
            deadline.ThrowIfCancellationRequested();
            return await _encrypted.Reader.JudgeBackupAsync(name, start: null, deadline);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>In the order of their worth. A damaged full backup costs more moments than a damaged piece.</summary>
    private async Task ReadAsync(IEnumerable<BackupChain> chains, CancellationToken deadline)
    {
        BackupChain[] readable = [.. chains.Where(chain => !chain.Last.IsEncrypted || key is not null)];
        foreach (BackupChain chain in readable)
        {
            await FilesOf(chain).CheckEndAsync(chain, deadline);
        }

        if (Scope == CheckScope.All)
        {
            foreach (BackupChain chain in readable)
            {
                await FilesOf(chain).ReadAsync(chain, chain.Files.Where(static file => file.Backup is not null), deadline);
            }

            foreach (BackupChain chain in readable)
            {
                await FilesOf(chain).ReadAsync(chain, chain.Files, deadline);
                await FilesOf(chain).CheckEarlierLinksAsync(chain, deadline);
            }
        }
    }

    /// <param name="ofFile">The verdict on the full backup that <c>--at latest</c> takes; null if it takes none, or that was not read.</param>
    private ChainReport Report(PlaceListing place, ChainVerdict verdict, LatestChoice latest, FileVerdict? ofFile)
    {
        IReadOnlyList<BackupChain> chains = verdict.Chains;
        bool takesFile = latest.Outcome == LatestOutcome.FullBackup;
        List<string> lines = [];
        string? obstacle = takesFile ? DescribeLatestFile(latest, ofFile, lines) : DescribeLatestChain(place, verdict, latest, lines);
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

        string[] cut = [.. place.CutBackups.Where(name => Chain.Length == 0 || chains.Any(chain => place.ClusterOf(chain)?.BackupNames.Contains(name) == true))];
        if (cut.Length > 0)
        {
            lines.Add(PlaceText.DescribeCutBackups(cut, store.Place.Address));
        }

        if (place.UnusableNotes.Count > 0)
        {
            lines.Add("backup notes");
            lines.AddRange(Name("left out", place.UnusableNotes.Where(static note => note.Kind != Verdict.NotRead)));
            lines.AddRange(Name("not read", place.UnusableNotes.Where(static note => note.Kind == Verdict.NotRead)));
        }

        string? ofChains = Scope == CheckScope.All ? reports.Select(static report => report.Failure).FirstOrDefault(static text => text is not null) : null;
        string cause = latest.Outcome == LatestOutcome.Incomplete && ofChains is not null ? $"; {ofChains}" : "";
        string? ofSizes = Scope == CheckScope.All && cut.Length > 0 ? $"the size of the full backup {cut[^1]} has changed" : null;
        string? failure = obstacle is null ? ofChains ?? ofSizes ?? FindFailureOfNotes(place) : $"--at latest {obstacle}{cause}";
        bool isRestorable = (takesFile && ofFile?.IsLost != true) || reports.Exists(static report => report.IsRestorable);
        return new ChainReport(string.Join('\n', lines), isRestorable, failure);
    }

    /// <inheritdoc cref="DescribeLatestChain"/>
    private static string? DescribeLatestFile(LatestChoice latest, FileVerdict? verdict, List<string> lines)
    {
        NewerBackup backup = latest.Backups[0];
        string file = $"the full backup {backup.Name}";
        string? obstacle = verdict?.Kind switch
        {
            Verdict.Intact => null,
            null => $"takes {file}, which was not checked",
            Verdict.NotRead => $"fails for now, since {file} could not be read; try again",
            _ => $"fails, since {file} cannot be used",
        };
        lines.Add($"--at latest: {obstacle ?? $"{file} at revision {backup.Note.Revision}; it is intact"}");
        lines.Add($"  that file is newer than the end of chain {latest.Chain.Name}. {verdict?.Problem}".TrimEnd());
        return obstacle;
    }

    /// <summary>Adds the lines on <c>--at latest</c>, and returns why it fails or may fail; null if it works.</summary>
    private string? DescribeLatestChain(PlaceListing place, ChainVerdict verdict, LatestChoice latest, List<string> lines)
    {
        FileCheck files = FilesOf(latest.Chain);
        RestoreRoute? route = files.RouteToEnd(latest.Chain);
        string? obstacle = FindObstacle(verdict, latest, route);
        bool hasDamage = route?.Plan?.Files.Any(file => files.Verdicts.Of(file) is { Problem.Length: > 0 }) == true;
        string result = obstacle ?? $"chain {latest.Chain.Name} at {latest.Chain.End}; its files {(hasDamage ? "can be used" : "are intact")}";
        lines.Add($"--at latest: {result}");
        if (route is { Kind: RouteKind.Unread })
        {
            lines.Add($"  {RouteText.Explain(route, latest.Chain.End.Revision)}");
        }

        if (latest.Outcome is LatestOutcome.Unclear or LatestOutcome.DisputedBackup)
        {
            lines.AddRange(new RestoreRequest().ChoicesOf(latest, verdict, store.Place).Select(static choice => $"  {PlaceText.FlagsOf(choice)}"));
        }

        if (RestoreRules.FindNewerBackup(place, latest.Chain) is { } newer)
        {
            lines.Add($"  the full backup {newer} is newer");
        }

        return obstacle;
    }

    /// <summary>A rule of a bucket may archive old notes, which is no failure.</summary>
    private string? FindFailureOfNotes(PlaceListing place) =>
        place.UnusableNotes.Any(static note => note.HasFailed) ? "a backup note could not be read; try again"
        : Scope == CheckScope.All && place.UnusableNotes.Any(static note => note.Kind == Verdict.Damaged) ? "a backup note is damaged"
        : null;

    /// <summary>Why <c>--at latest</c> fails, may fail, or needs other files; null if it works.</summary>
    private string? FindObstacle(ChainVerdict verdict, LatestChoice latest, RestoreRoute? route)
    {
        BackupChain chain = latest.Chain;
        bool isChecked = route?.Plan?.Files.All(FilesOf(chain).IsChecked) == true;
        return (latest.Outcome, route?.Kind) switch
        {
            (LatestOutcome.Unclear, _) => "needs --chain, since several clusters have saved changes here",
            (LatestOutcome.DisputedBackup, _) => "needs --chain or a file, since a newer full backup may be of another timeline",
            (LatestOutcome.UnreadNote, _) => "needs --chain for now, since a backup note could not be read; try again",
            (LatestOutcome.Incomplete, _) => "fails, since a file is missing",
            (LatestOutcome.Forked, _) => $"fails, since {ChoiceText.Explain(verdict.Fork!, store)}",
            _ when IsKeyRefused(chain) => $"fails, since {ExplainRefusedKey(chain)}",
            (_, RouteKind.Unread) when route.Obstacles.All(static obstacle => obstacle.Kind == Verdict.NotRead) =>
                "fails for now, since a file could not be read; try again",
            (_, RouteKind.Unread or RouteKind.Blocked) => "fails, since a file cannot be used",
            (_, RouteKind.Detour) when isChecked => $"reaches chain {chain.Name} at {chain.End} with other files, since a file cannot be used",
            (_, RouteKind.Detour) => "needs other files, which were not all checked, since a file cannot be used",
            _ => isChecked ? null : $"takes chain {chain.Name}, whose files were not all checked",
        };
    }

    /// <summary>With a key, a restore refuses files that are not encrypted, because they may be forged.</summary>
    private bool IsKeyRefused(BackupChain chain) => key is not null && !chain.Last.IsEncrypted;

    private ChainReport Report(PlaceListing place, BackupChain chain)
    {
        string byNames = PlaceText.Describe(place, chain, chain.Periods);
        string notChecked = $"chain {chain.Name} was not checked";
        if (chain.Last.IsEncrypted && key is null)
        {
            return new ChainReport($"{byNames}\n  not checked for damage: give the key with --key-file", chain.Periods.Count > 0, notChecked);
        }

        FileCheck check = FilesOf(chain);
        ChainFile[] files = [.. chain.Files];
        FileVerdict[] verdicts = [.. files.Select(check.Verdicts.Of).OfType<FileVerdict>()];
        FileVerdict[] unread = Array.FindAll(verdicts, static verdict => verdict.Kind == Verdict.NotRead);
        FileVerdict[] lost = Array.FindAll(verdicts, static verdict => verdict.IsLost);
        FileVerdict[] harmless = Array.FindAll(verdicts, static verdict => verdict is { Kind: Verdict.Intact, Problem.Length: > 0 });
        IReadOnlyList<CoveredPeriod> periods = chain.PeriodsWithout(file => check.Verdicts.Of(file) is { IsLost: true });

        // Each chain of a place may have another key.
        if (chain.Last.IsEncrypted && Array.Find(lost, static verdict => verdict.Kind == Verdict.OtherKey) is { } closed)
        {
            return new ChainReport($"{byNames}\n  not checked for damage: {closed.Problem}", unread.Length > 0 && periods.Count > 0, notChecked);
        }

        List<string> lines = [PlaceText.Describe(place, chain, periods), .. Name("left out", lost)];
        if (lost.Any(static verdict => verdict.Kind != Verdict.Gone))
        {
            lines.Add($"  files left out: {lost.Length}. Replace the damaged files or move them away, "
                + "because a restore may otherwise still use them");
        }

        lines.AddRange(Name("not read", unread));
        if (unread.Length > 0)
        {
            lines.Add($"  files not read: {unread.Length}. They may be intact, and count by their names above. Keep them, and try again");
        }

        if (IsKeyRefused(chain))
        {
            lines.Add("  not encrypted: to restore it, omit --key-file");
        }

        lines.AddRange(Name("still usable", harmless));
        int uncheckedCount = files.Length - verdicts.Length;
        if (uncheckedCount > 0)
        {
            string limit = maxTime == Timeout.InfiniteTimeSpan ? "" : $" within {maxTime.TotalSeconds:0} s";
            lines.Add($"  not checked for damage{limit}: {uncheckedCount} of {files.Length} files; --check all reads them");
        }

        string? failure = lost.Length + harmless.Length > 0 ? $"files of chain {chain.Name} are damaged or gone, or belong to another timeline"
            : !RestoreRules.IsCompleteToItsEnd(chain, periods) || periods.Count > 1 ? DescribeGap(chain, periods)
            : IsKeyRefused(chain) ? ExplainRefusedKey(chain)
            : unread.Length > 0 ? $"files of chain {chain.Name} could not be read; try again"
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
