using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Cli.Playground;

/// <summary>Adds, removes and replaces nodes with the calls that an operator would make. One thread at a time may call it.</summary>
/// <param name="note">Adds a line to the history that the dashboards show.</param>
internal sealed class PlaygroundMembers(
    IReadOnlyList<PlaygroundNode> places, PlaygroundRemote remote, NodeReports reports, Action<string> note, TimeProvider time)
{
    private const int MinVotersToHeal = 3;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>A cluster refuses changes until its members have been connected for five seconds.</summary>
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromSeconds(8);

    /// <summary>A new node stays a learner this long after its start, so that users see that step.</summary>
    private static readonly TimeSpan LearnerTime = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan PromotionTimeout = TimeSpan.FromMinutes(2);

    public async Task<ExperimentOutcome> AddAsync(bool staysLearner, string? userToken)
    {
        if (places.FirstOrDefault(place => !place.IsInUse) is not { } node)
        {
            return new ExperimentOutcome(false, $"A playground has at most {places.Count} nodes. Remove one first.");
        }

        // The new node would take the place that the damaged one needs.
        if (FindDamaged() is { } damaged)
        {
            return new ExperimentOutcome(false, $"No node is added until {damaged.Name} is replaced.");
        }

        if (node.FindPortConflict() is { } conflict)
        {
            return new ExperimentOutcome(false, $"No node is added: {conflict}");
        }

        JsonObject request = new() { ["peerURLs"] = new JsonArray((JsonNode)node.PeerUrl), ["isLearner"] = true };
        (JsonElement answer, string? problem) = await ChangeAsync("add", request, userToken);
        if (problem is not null)
        {
            return new ExperimentOutcome(false, $"No node is added: {problem}.");
        }

        ulong id = ulong.Parse(answer.GetProperty("member").GetProperty("ID").ToString(), CultureInfo.InvariantCulture);
        reports.Forget(node);
        reports.SetMemberId(node, id);
        node.Join();
        if (!staysLearner)
        {
            _ = Task.Run(() => PromoteAsync(node, id, userToken));
        }

        return new ExperimentOutcome(true, $"{node.Name} is added as a learner.{(staysLearner ? "" : " It gets a vote when it has caught up.")}");
    }

    public async Task<ExperimentOutcome> RemoveAsync(PlaygroundNode node, string? userToken)
    {
        if (places.Count(place => place.IsInUse) == 1)
        {
            return new ExperimentOutcome(false, $"{node.Name} is the last node.");
        }

        return await RemoveMemberAsync(node, userToken) is { } problem
            ? new ExperimentOutcome(false, $"{node.Name} is not removed: {problem}.")
            : await RetireAsync(node);
    }

    /// <summary>Flips a bit in a node's log, if the others can replace the node. Its log would otherwise keep it from starting again.</summary>
    /// <param name="write">Adds an entry to the log, and returns the error message or null.</param>
    public async Task<ExperimentOutcome> DamageAsync(PlaygroundNode node, Func<Task<string?>> write)
    {
        long startedAt = time.GetTimestamp();
        await reports.RefreshAsync(places, withEvents: false);
        while (node.Answers && places.Any(place => place.Answers && reports.Of(place) is null) && time.GetElapsedTime(startedAt) < ChangeTimeout)
        {
            await Task.Delay(RetryInterval, time);
            await reports.RefreshAsync(places, withEvents: false);
        }

        string? problem = reports.Of(node)?.Member switch
        {
            null => $"{node.Name} does not answer",
            _ when FindDamaged() is { } damaged => $"{damaged.Name} is not replaced yet",
            { IsLearner: true } => "the leader replaces only voters",
            _ when places.Count(place => reports.Of(place)?.Member is { IsLearner: false }) < MinVotersToHeal =>
                $"healing needs {MinVotersToHeal} running voters",
            _ => await remote.DamageAsync(node),
        };

        // After a snapshot, the log begins anew.
        while (problem?.EndsWith(PlaygroundAccess.ShortLog, StringComparison.Ordinal) == true && time.GetElapsedTime(startedAt) < 2 * ChangeTimeout)
        {
            problem = await write() ?? await remote.DamageAsync(node);
        }

        if (problem is not null)
        {
            return new ExperimentOutcome(false, $"Nothing is damaged: {problem}.");
        }

        reports.NoteDamage(node);
        return new ExperimentOutcome(true, $"A bit is flipped in the WAL of {node.Name}, which now verifies its disk.");
    }

    /// <summary>Removes the member of a damaged node, as a person does when the leader may not. The node then joins again.</summary>
    public async Task<ExperimentOutcome> ReplaceAsync(PlaygroundNode node, string? userToken)
    {
        string? problem = reports.HealingOf(node) is { IsRemoved: false } ? await RemoveMemberAsync(node, userToken) : "it is no damaged member";
        return new ExperimentOutcome(
            problem is null,
            problem is null ? $"You have decided that {node.Name} is replaced." : $"{node.Name} is not replaced: {problem}.");
    }

    /// <summary>Stops the node of a removed member, and frees its place.</summary>
    public static async Task<ExperimentOutcome> RetireAsync(PlaygroundNode node)
    {
        node.BeginStop();
        await node.EndStopAsync();
        node.Retire();
        return new ExperimentOutcome(true, $"{node.Name} is removed.");
    }

    private static string[] UrlsOf(JsonElement member) => [.. member.GetProperty("peerURLs").EnumerateArray().Select(url => url.ToString())];

    private static string? NameOf(JsonElement member) => member.TryGetProperty("name", out JsonElement name) ? name.ToString() : null;

    private static string? FindMember(JsonElement list, PlaygroundNode node) => list.GetProperty("members").EnumerateArray()
        .Where(member => NameOf(member) == node.Name || UrlsOf(member).Contains(node.PeerUrl))
        .Select(member => member.GetProperty("ID").ToString())
        .FirstOrDefault();

    private PlaygroundNode? FindDamaged() => places.FirstOrDefault(place => place.IsInUse && reports.HealingOf(place) is not null);

    private async Task<string?> RemoveMemberAsync(PlaygroundNode node, string? userToken)
    {
        (JsonElement list, string? problem) = await ChangeAsync("list", [], userToken);
        return problem is null && FindMember(list, node) is { } id
            ? (await ChangeAsync("remove", new JsonObject { ["ID"] = id }, userToken, except: node)).Problem
            : problem;
    }

    private async Task PromoteAsync(PlaygroundNode node, ulong id, string? userToken)
    {
        long startedAt = time.GetTimestamp();
        while (node.IsRunning && await remote.ReadStatusAsync(node) is null && time.GetElapsedTime(startedAt) < PromotionTimeout)
        {
            await Task.Delay(RetryInterval, time);
        }

        await Task.Delay(LearnerTime, time);
        string? problem = "it has not started";
        while (node.IsInUse && reports.MemberIdOf(node) == id && time.GetElapsedTime(startedAt) < PromotionTimeout)
        {
            (_, problem) = await ChangeAsync("promote", new JsonObject { ["ID"] = id.ToString(CultureInfo.InvariantCulture) }, userToken, except: node);

            // A user may have promoted it meanwhile.
            if (problem is null || reports.Of(node)?.Member is { IsLearner: false })
            {
                note($"{node.Name} has caught up, and votes now.");
                return;
            }

            await Task.Delay(RetryInterval, time);
        }

        if (node.IsInUse && reports.MemberIdOf(node) == id)
        {
            note($"{node.Name} stays a learner: {problem}.");
        }
    }

    /// <summary>Calls a voter that has a leader. Repeats only a call that was refused for sure, since a call without an answer may have taken effect.</summary>
    private async Task<(JsonElement Answer, string? Problem)> ChangeAsync(string call, JsonObject request, string? userToken, PlaygroundNode? except = null)
    {
        long startedAt = time.GetTimestamp();
        while (true)
        {
            await reports.RefreshAsync(places, withEvents: false);
            PlaygroundNode? voter = places
                .Where(place => reports.Of(place)?.Member is { IsLearner: false, Raft.LeaderId: not 0 })
                .OrderBy(place => place == except)
                .FirstOrDefault();
            (JsonElement answer, string? problem) = voter is null
                ? (default, "the cluster has no leader")
                : await remote.ChangeMembersAsync(voter, call, request, userToken);
            bool isUnhealthy = problem?.Contains(EtcdErrors.Unhealthy.Message, StringComparison.Ordinal) == true;
            if ((voter is not null && !isUnhealthy) || time.GetElapsedTime(startedAt) >= ChangeTimeout)
            {
                return (answer, isUnhealthy ? "the cluster refuses this change while a voter is away or behind" : problem);
            }

            await Task.Delay(RetryInterval, time);
        }
    }
}
