using Google.Protobuf;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Node.Startup;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Restores;

/// <summary>
/// Restores a member from a place: it asks <see cref="RestoreRules"/>, reads the files, and writes the data directory. It has no files,
/// threads or clock of its own, so the simulation runs it too. A refusal is an <see cref="IOException"/> that names the way out.
/// </summary>
/// <param name="remark">Receives what the user should know about the choices.</param>
internal sealed class Restorer(IBackupPlace place, BackupKey? key, ScratchFiles scratch, TimeProvider time, Action<string> remark)
{
    /// <summary>A cluster that still runs may prune all files that lead to the target.</summary>
    private const int MaxAttempts = 3;

    /// <summary>For the files that lead to the target. Notes and comparisons do not pause, since a restore can do without them.</summary>
    private readonly ChainStore _store = new(place.WithPauses(remark));

    public RestoreRules Rules { get; init; } = new();

    /// <summary>Gets the state and the size of its full backup before a restore writes, and returns the state to write.</summary>
    public Func<RestoredState, long, RestoredState> BeforeWriting { get; init; } = static (state, _) => state;

    /// <summary>Returns the user's command with the chain and the moment of a request, for the choices in a refusal.</summary>
    public Func<RestoreRequest, string> CommandOf { get; init; } = PlaceText.FlagsOf;

    /// <inheritdoc cref="StoredBackup.CheckCopy"/>
    public Action<long>? CheckCopy { get; init; }

    /// <summary>Restores a moment of a continuous backup.</summary>
    public async Task<RestoreResult> RestoreAsync(RestoreRequest request, RestoreTarget target, CancellationToken cancellation)
    {
        RestoreMoment moment = request.At ?? throw new ArgumentException("The request has no moment.", nameof(request));
        using var opened = new OpenedBase();
        var files = new FileCheck(new BackupFileReader(_store, key));
        for (int attempt = 1; ; attempt++)
        {
            // The next listing may show another full backup, a new target for latest, or a gap. After the last one, a file that is gone is a gap.
            bool isLastAttempt = attempt == MaxAttempts;
            var reading = new Reading(files, opened, verdict => verdict.Kind != Verdict.Gone || isLastAttempt);
            try
            {
                PlaceListing content = await PlaceListing.ReadAsync(place, time.GetUtcNow(), cancellation);
                files.OnListed(content.Stamps);
                content = content.Chains.Count > 1 ? await content.WithKeyCountsAsync(new ChainStore(place), key, cancellation) : content;
                IReadOnlyList<BackupChain> chains = content.FindChains(request.Chain, place.Address);
                if (!moment.IsLatest)
                {
                    var finder = new RestorePointFinder(
                        files, reading.IsFinal, Rules, remark, (chain, at) => CommandOf(request with { Chain = chain.Name, At = at }));
                    RestorePlan plan = await finder.PlanAsync(content, chains, moment, cancellation);
                    return await RestoreAsync(content, plan, reading, timeMs: 0, request, target, cancellation);
                }

                ChainVerdict verdict = await content.CompareAsync(place, key, chains, cancellation);
                LatestChoice latest = request.Chain.Length > 0
                    ? Rules.ChooseLatest(content, verdict, founders: null)
                    : Rules.ChooseLatestOfAll(content, verdict, FoundersOf(target));
                ExplainOrRefuse(content, verdict, latest, request);
                if (latest.Outcome == LatestOutcome.FullBackup)
                {
                    return await RestoreNewerBackupAsync(content, latest, reading, request, target, cancellation);
                }

                CoveredPeriod period = latest.Chain.Periods[^1];
                RestoreRequest exact = request with { At = new RestoreMoment(period.End.Revision) { Index = period.End.Index } };
                return await RestoreAsync(content, RestorePlan.ToEndOf(period), reading, period.End.TimeMs, exact, target, cancellation);
            }
            catch (UnusableFileException failure) when (!reading.IsFinal(failure.Verdict))
            {
                // The place is listed again.
            }
            catch (InvalidProtocolBufferException error)
            {
                throw new IOException($"The continuous backup in {place.Address} is damaged: {error.Message}", error);
            }
        }
    }

    /// <summary>Restores a full backup as it is.</summary>
    /// <param name="name">Its name in the place.</param>
    /// <param name="file">Its decrypted and unpacked content.</param>
    public async Task<RestoreResult> RestoreAsync(string name, IDiskFile file, RestoreRequest request, RestoreTarget target, CancellationToken cancellation)
    {
        if (!request.SkipsHashCheck)
        {
            BackupHash.Verify(file);
        }

        PlaceListing content;
        try
        {
            content = await PlaceListing.ReadAsync(place, time.GetUtcNow(), cancellation);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The user may have the right to read this file only.
            content = PlaceListing.Empty with { UnusableNotes = [new FileVerdict(Verdict.NotRead, place.Address, error.Message)] };
        }

        return await WriteBackupAsync(content, name, file, request, target);
    }

    private static Founders FoundersOf(RestoreTarget target)
    {
        var start = ClusterStart.Found(target.Node);
        return new Founders([.. start.Founders.Select(static founder => founder.Id)], start.Identity.MemberId);
    }

    private Task<RestoreResult> WriteBackupAsync(PlaceListing content, string name, IDiskFile file, RestoreRequest request, RestoreTarget target)
    {
        var backup = new BackupReader(file);
        var state = new RestoredState(file.Path, backup.Tables(), backup.History(RestoredState.RaftIndex), backup.Origins())
        {
            TimeMs = BackupName.FindTime(name)?.ToUnixTimeMilliseconds() ?? 0,
        };
        ExplainNames(backup);
        return WriteAsync(content, RestoreRules.FindReplacedChain(content, name), name, BeforeWriting(state, file.Length), request, target);
    }

    /// <summary>An older state is never taken unasked, because the file may only be unreadable for now.</summary>
    private async Task<RestoreResult> RestoreNewerBackupAsync(
        PlaceListing content, LatestChoice latest, Reading reading, RestoreRequest request, RestoreTarget target, CancellationToken cancellation)
    {
        (string name, BackupChain chain) = (latest.Backups[0].Name, latest.Chain);
        try
        {
            // The disk may have space for only one copy.
            reading.Opened.Dispose();
            using IDiskFile file = await reading.Files.Reader.OpenBackupAsync(
                name, start: null, request.SkipsHashCheck, scratch, CheckCopy, cancellation);
            return await WriteBackupAsync(content, name, file, request.ForFile(place.AddressOf(name)), target);
        }
        catch (UnusableFileException failure) when (reading.IsFinal(failure.Verdict))
        {
            RestoreRequest? next = RestoreRules.FindNextBackup(content, chain, name) is { } backup ? request.ForFile(place.AddressOf(backup.Name))
                : RestoreMoment.LastOf(chain) is { } end ? request with { Chain = chain.Name, At = end }
                : null;
            string step = next is null ? "" : $" This restores the next newest state, which may lack later changes:\n  {CommandOf(next)}";
            throw new IOException($"Cannot restore the latest state. {RouteText.Explain(failure.Verdict)}{step}", failure);
        }
    }

    private void ExplainOrRefuse(PlaceListing content, ChainVerdict verdict, LatestChoice latest, RestoreRequest request)
    {
        (LatestOutcome outcome, BackupChain chain) = latest;
        string? newestFile = latest.Backups is [{ } newest, ..] ? place.AddressOf(newest.Name) : null;
        if (newestFile is null && RestoreRules.FindNewerBackup(content, chain) is { } newer)
        {
            remark($"The full backup {place.AddressOf(newer)} is newer than the end of chain {chain.Name}, {chain.End}. "
                + "To restore that file instead, pass its name and omit --at. 'webetcd snapshot list' shows which cluster it belongs to.");
        }

        string list = PlaceText.Describe(content, verdict.Chains);
        string[] commands = [.. request.ChoicesOf(latest, verdict, place).Select(CommandOf)];
        string choices = commands.Length == 0 ? "" : $"\n{PlaceText.ListChoices(commands)}";
        switch (outcome)
        {
            case LatestOutcome.Unclear:
                throw new IOException(
                    "Several clusters have saved changes in this backup location, and the newest may be the wrong one. "
                        + $"Choose one with --chain:\n{list}{choices}");
            case LatestOutcome.UnreadNote:
                throw new IOException(
                    $"{RouteText.Explain(content.UnusableNotes.First(static note => note.HasFailed))} Without that note, it is not known "
                        + $"which state is the latest. To restore without it, name a file, or choose a chain with --chain:\n{list}{choices}");
            case LatestOutcome.RestoreUnderWay:
                throw new IOException(
                    "The other members have already been restored, and are waiting for this one. "
                        + $"To restore it to the same state, use: {latest.UnfinishedRestore!.ToArguments()}\n"
                        + $"If that cluster is lost too, restore all members with: {newestFile ?? $"--chain {chain.Name} --at latest"}");
            case LatestOutcome.Incomplete:
                string orChain = verdict.Chains.Count > 1 ? ", or another chain with --chain" : "";
                throw new IOException(
                    $"Cannot restore the latest state. Pass an earlier time or revision as --at{orChain}. The backup location covers:\n"
                        + $"{list}{choices}");
            case LatestOutcome.Forked:
                throw new IOException($"Cannot tell which state is the latest. {ChoiceText.Explain(verdict.Fork!, _store)}");
            case LatestOutcome.DisputedBackup:
                throw new IOException(
                    $"Cannot tell which state is the latest. The full backup {newestFile} is newer than the end of chain {chain.Name}, "
                        + "but this backup location has several timelines, as after a rollback of disks, a clone or a second restore.\n"
                        + $"{list}{choices}");
            case LatestOutcome.FullBackup:
                remark($"The full backup {newestFile} is used, because it is newer than the end of chain {chain.Name}, {chain.End}. "
                    + "To restore the chain instead, use --chain.");
                break;
            case LatestOutcome.Successor:
                remark($"Chain {chain.Name} is used, because it is the successor of the other restorable chains. "
                    + $"To choose another one, use --chain:\n{list}");
                break;
        }
    }

    /// <summary>Members may have saved the same changes twice, and each has full backups. So other files may replace a damaged one.</summary>
    private async Task<RestoreResult> RestoreAsync(
        PlaceListing content,
        RestorePlan wanted,
        Reading reading,
        long timeMs,
        RestoreRequest request,
        RestoreTarget target,
        CancellationToken cancellation)
    {
        BackupChain chain = content.Chains.First(chain => chain.Id == wanted.Base.Chain);
        (BackupFileReader reader, FileVerdicts verdicts) = (reading.Files.Reader, reading.Files.Verdicts);
        HashSet<ChainFile> avoided = [.. wanted.Files.Where(verdicts.IsUnusable)];
        while (true)
        {
            RestoreRoute route = RouteRules.Choose(chain, wanted, verdicts.Of);
            RestorePlan plan = route.ReachesTarget ? route.Plan! : throw new IOException(RouteText.Explain(route, wanted.Revision));
            try
            {
                ChainFile start = plan.Base;
                (IDiskFile file, long markMs) = await reading.Opened.GetAsync(start, () => OpenBaseAsync(reader, start, request, cancellation));
                var backup = new BackupReader(file);
                using var replay = new ChainReplay(reader, plan, backup, scratch, Rules);
                var path = new PiecePath(_store, plan, verdicts.IsUnusable);
                RestoredState state = await replay.ReadAsync(path, $"revision {plan.Revision} of chain {chain.Name}", markMs, cancellation);
                ExplainTables(replay);
                ExplainNames(backup);
                state = BeforeWriting(state with { TimeMs = timeMs }, file.Length);
                RestoreResult result = await WriteAsync(content, chain, start.Backup!, state, request with { Chain = chain.Name }, target);
                foreach (FileVerdict verdict in avoided.Select(verdicts.Of).OfType<FileVerdict>())
                {
                    remark($"{verdict.Address} could not be used. The same state was restored from other files.");
                }

                return result;
            }
            catch (UnusableFileException failure) when (reading.IsFinal(failure.Verdict))
            {
                avoided.Add(failure.File!);
                await reading.Files.RecordAsync(chain, failure.File!, failure.Verdict, cancellation);
            }
        }
    }

    private async Task<(IDiskFile File, long MarkMs)> OpenBaseAsync(
        BackupFileReader reader, ChainFile start, RestoreRequest request, CancellationToken cancellation)
    {
        PieceHeader header = await reader.ReadHeaderAsync(start, cancellation);
        return (await reader.OpenBackupAsync(start, header, request.SkipsHashCheck, scratch, CheckCopy, cancellation), header.ToRevisionTimeMs);
    }

    private void ExplainNames(BackupReader backup)
    {
        // In this form, bash and zsh accept a name as an argument.
        static string Quote(ByteString name) => $"$'{string.Concat(name.Select(one => Escape((char)one)))}'";
        static string Escape(char one) => char.IsAsciiLetterOrDigit(one) || one is '-' or '_' or '.' ? $"{one}" : $"\\x{(int)one:x2}";

        foreach (ChangedName change in backup.ChangedNames)
        {
            remark($"The name of the {change.Kind} {Quote(change.Old)} is not UTF-8, so it is restored as {Quote(change.New)}.");
        }
    }

    private void ExplainTables(ChainReplay replay)
    {
        if (!replay.AreTablesExact)
        {
            remark("The member that saved this point in time had restarted or fallen behind. "
                + "The keys are exact, but the users and the compacted revision may be from an earlier time, "
                + "and there may be additional leases.");
        }
    }

    /// <param name="request">Its moment and its chain mean the same on every host.</param>
    private async Task<RestoreResult> WriteAsync(
        PlaceListing content, BackupChain? chain, string backup, RestoredState state, RestoreRequest request, RestoreTarget target)
    {
        long revision = state.Tables.CurrentRevision;
        Founders founders = FoundersOf(target);
        BumpChoice choice = Rules.ChooseBump(content, revision, request.Bump, founders, time.GetUtcNow());
        ExplainBump(choice, content.HighestRevision);
        if (request.Bump is null && content.Problem is { } problem)
        {
            remark($"Cannot look for earlier restores in {place.Address}: {problem} If there was one, "
                + "pass a higher --bump-revision than that restore used.");
        }
        else if (request.Bump is null && founders.Ids.Count > 1 && content.Clusters.Count == 0)
        {
            remark($"No backup notes in {place.Address} record the revisions of restored clusters. "
                + $"A second restore therefore needs a higher --bump-revision than {choice.Bump}, or it gives out the same revisions again.");
        }

        if (request.RootPassword is { } password && !RestoredRoot.TrySetPassword(state.Tables, password))
        {
            remark("The backup has no root user, so no password is set. A member that starts with --root-password-file creates root.");
        }

        var record = new RestoreRecord
        {
            SourceChain = chain?.Id ?? 0,
            SourceEndRevision = chain?.End.Revision ?? 0,
            SourceBackup = backup,
            SourceMoment = request.At?.Argument ?? "",
            SourceRevision = revision,
            StartRevision = revision + choice.Bump,
            FounderIds = { founders.Ids.Order() },
        };
        RestoreResult result = await SnapshotRestore.WriteAsync(target, state, record, Rules, time);
        return result with { ForOthers = request with { Bump = choice.Bump } };
    }

    private void ExplainBump(BumpChoice choice, long highest)
    {
        string seen = $"The backup location shows that clients have seen revisions up to {highest}.";
        switch (choice.Outcome)
        {
            case BumpOutcome.Raised:
                remark($"{seen} To avoid reusing any of them, this restore uses --bump-revision {choice.Bump}.");
                break;
            case BumpOutcome.GivenTooLow:
                remark($"Warning: {seen} With --bump-revision {choice.Bump}, some of them are reused for different data, "
                    + "and watchers miss changes without an error. Unless the other members already run with this value, "
                    + $"restore all members with --bump-revision {choice.SafeBump}.");
                break;
            case BumpOutcome.AsOtherMembers:
                remark("The other members were restored to this revision and are waiting for this one, "
                    + $"so it uses their --bump-revision {choice.Bump}. If you are restoring all members again, "
                    + $"use --bump-revision {choice.SafeBump} instead.");
                break;
        }
    }

    /// <summary>What one attempt reads with.</summary>
    /// <param name="IsFinal">Whether to go around a file with this verdict, instead of listing the place again.</param>
    private sealed record Reading(FileCheck Files, OpenedBase Opened, Predicate<FileVerdict> IsFinal);

    /// <summary>The full backup that was opened last. A new plan with the same base does not download it again.</summary>
    private sealed class OpenedBase : IDisposable
    {
        private (ChainFile Base, IDiskFile File, long MarkMs)? _opened;

        public async Task<(IDiskFile File, long MarkMs)> GetAsync(ChainFile start, Func<Task<(IDiskFile, long)>> openAsync)
        {
            if (_opened?.Base != start)
            {
                // The disk may have space for only one copy.
                Dispose();
                (IDiskFile file, long markMs) = await openAsync();
                _opened = (start, file, markMs);
            }

            return (_opened.Value.File, _opened.Value.MarkMs);
        }

        public void Dispose()
        {
            _opened?.File.Dispose();
            _opened = null;
        }
    }
}
