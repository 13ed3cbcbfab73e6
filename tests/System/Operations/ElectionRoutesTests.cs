using System.Diagnostics;
using System.Net;
using System.Text.Json;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Operations;

/// <summary>curl reads the members and the elections of a real cluster.</summary>
public sealed class ElectionRoutesTests : ClusterTest
{
    private const string Login = "reader:secret";

    [Fact]
    public async Task A_follower_streams_the_election_after_a_kill_and_still_answers_without_a_quorum()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no such API");
        ServerCluster cluster = await StartAsync();
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember[] others = [.. cluster.Members.Where(member => member != leader)];
        ClusterMember follower = others[0];
        await RequireSignInAsync(follower);
        foreach (string path in (string[])["cluster", "elections", "elections?follow"])
        {
            using HttpResponseMessage anonymous = await follower.Process.Http.GetAsync(new Uri($"/api/v1/{path}", UriKind.Relative));
            Assert.Equal(HttpStatusCode.Unauthorized, anonymous.StatusCode);
        }

        // The lag comes with the leader's view, and the follower's copy of it may be as old as the election.
        JsonElement healthy = await GetAsync(follower, "cluster", body =>
            LinksOf(body).SequenceEqual(["connected", "connected", "connected"])
            && body.GetProperty("members").EnumerateArray().Count(member => member.TryGetProperty("lag", out _)) == 3);
        Assert.Equal(leader.Name, TextOf(healthy, "leader"));

        JsonElement election;
        using (Process curl = Curl(follower, "elections?follow"))
        {
            try
            {
                await ReadLineAsync(curl, "id: ");
                await leader.KillAsync();
                election = JsonElement.Parse(await ReadLineAsync(curl, "data: "));
            }
            finally
            {
                curl.Kill();
            }
        }

        Assert.Equal((leader.Name, "process-ended"), (TextOf(election, "previousLeader"), TextOf(election, "cause")));
        Assert.Contains(TextOf(election, "leader"), others.Select(member => member.Name));
        Assert.Equal(others.Select(member => member.Name), election.GetProperty("votes").EnumerateArray().Select(name => name.GetString()));
        Assert.True(election.GetProperty("withoutLeaderMs").GetDouble() > 0);

        await others[1].KillAsync();
        JsonElement alone = await GetAsync(follower, "cluster", body => !body.GetProperty("quorum").GetBoolean() && !body.TryGetProperty("leader", out _));
        Assert.Equal(["broken", "broken", "unknown"], LinksOf(alone));
        JsonElement list = await GetAsync(follower, "elections", body => !body.GetProperty("elections")[0].TryGetProperty("leader", out _));
        Assert.Contains(list.GetProperty("elections").EnumerateArray(), listed => TermOf(listed) == TermOf(election));

        // A client that has missed the election gets it, and the stream ends when asked to.
        using Process again = Curl(follower, $"elections?follow&after={TermOf(election) - 1}&timeout=5");
        Assert.Equal(TermOf(election), TermOf(JsonElement.Parse(await ReadLineAsync(again, "data: "))));
        await again.WaitForExitAsync().WaitAsync(Eventually.Deadline);
        Assert.Equal(0, again.ExitCode);
    }

    private static async Task RequireSignInAsync(ClusterMember member)
    {
        (string Path, string Body)[] calls =
        [
            ("user/add", """{"name":"root","password":"root"}"""),
            ("user/grant", """{"user":"root","role":"root"}"""),
            ("user/add", """{"name":"reader","password":"secret"}"""),
            ("enable", "{}"),
        ];
        foreach ((string path, string body) in calls)
        {
            using StringContent content = new(body);
            using HttpResponseMessage answer = await member.Process.Http.PostAsync(new Uri($"/v3/auth/{path}", UriKind.Relative), content);
            Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        }
    }

    private static Process Curl(ClusterMember member, string path) => Process.Start(
        new ProcessStartInfo("curl", ["-sN", "--noproxy", "*", "-u", Login, $"http://127.0.0.1:{member.Ports.Client}/api/v1/{path}"])
        {
            RedirectStandardOutput = true,
        })!;

    private static async Task<string> ReadLineAsync(Process curl, string start)
    {
        string printed = "";
        while (await curl.StandardOutput.ReadLineAsync().WaitAsync(Eventually.Deadline) is { } line)
        {
            if (line.StartsWith(start, StringComparison.Ordinal))
            {
                return line[start.Length..];
            }

            printed += line;
        }

        throw new InvalidOperationException($"curl has ended without '{start}': {printed}");
    }

    private static async Task<JsonElement> GetAsync(ClusterMember member, string path, Func<JsonElement, bool> isExpected) =>
        JsonElement.Parse(await Eventually.GetAsync($"the expected answer to {path}", async () =>
        {
            using Process curl = Curl(member, path);
            string text = await curl.StandardOutput.ReadToEndAsync();
            Assert.DoesNotContain("\"code\"", text, StringComparison.Ordinal);
            return isExpected(JsonElement.Parse(text)) ? text : null;
        }));

    private static IEnumerable<string> LinksOf(JsonElement cluster) =>
        cluster.GetProperty("links").EnumerateArray().Select(link => TextOf(link, "state")).Order(StringComparer.Ordinal);

    private static long TermOf(JsonElement election) => election.GetProperty("term").GetInt64();

    private static string TextOf(JsonElement body, string name) => body.GetProperty(name).GetString()!;
}
