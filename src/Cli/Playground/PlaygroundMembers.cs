using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Cli.Playground;

/// <summary>Adds and removes nodes with the calls that an operator would make. One thread at a time may call it.</summary>
/// <param name="note">Adds a line to the history that the dashboards show.</param>
internal sealed class PlaygroundMembers(
    IReadOnlyList<PlaygroundNode> places, PlaygroundRemote remote, NodeReports reports, Action<string> note, TimeProvider time)
{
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
        node.Join(string.Join(',', answer.GetProperty("members").EnumerateArray().SelectMany(EntriesOf)));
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

        (JsonElement list, string? problem) = await ChangeAsync("list", [], userToken);
        if (problem is null && FindMember(list, node) is { } id)
        {
            (_, problem) = await ChangeAsync("remove", new JsonObject { ["ID"] = id }, userToken, except: node);
        }

        return problem is null ? await RetireAsync(node) : new ExperimentOutcome(false, $"{node.Name} is not removed: {problem}.");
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

    /// <summary>The entries of a member in --initial-cluster. A member has no name before its first start.</summary>
    private IEnumerable<string> EntriesOf(JsonElement member)
    {
        string[] urls = UrlsOf(member);
        string name = NameOf(member) ?? places.FirstOrDefault(place => urls.Contains(place.PeerUrl))?.Name ?? member.GetProperty("ID").ToString();
        return urls.Select(url => $"{name}={url}");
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
                return (answer, isUnhealthy ? "the cluster refuses this change while a voter is away" : problem);
            }

            await Task.Delay(RetryInterval, time);
        }
    }
}
