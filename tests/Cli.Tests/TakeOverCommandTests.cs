using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace WebEtcd.Cli.Tests;

/// <summary>The command against a member that answers as written here.</summary>
public sealed class TakeOverCommandTests
{
    private const string Done = """{"step":"Accept writes","state":"done","detail":"from revision 8 on"}""";
    private const string Failed = """{"step":"Compare the histories","state":"failed","detail":"they differ"}""";

    [Theory]
    [InlineData("--fence", Done, "independent", 0, "This cluster accepts writes.")]
    [InlineData("--fence", Done, "independent", 0, "while etcd 3.4 or 3.5 is fenced")]
    [InlineData("--without-source", Done, "independent", 0, "it may still accept writes")]
    [InlineData("--fence", Failed, "following", 1, "Not taken over. This cluster still follows http://etcd:2379.")]
    [InlineData("--fence", Failed, "following", 1, "it refuses writes until this cluster has reached it")]
    [InlineData("--dry-run", """{"step":"Accept writes","state":"planned","detail":""}""", "following", 0, "Ready. Nothing was changed.")]
    [InlineData("--dry-run", Failed, "following", 1, "Not ready. Nothing was changed.")]
    public async Task The_exit_code_tells_the_result(string flag, string step, string phase, int exitCode, string text)
    {
        await using FakeMember member = await FakeMember.StartAsync(step, phase);

        (int code, string output) = await RunAsync("--endpoints", member.Url, flag);

        Assert.Equal(exitCode, code);
        Assert.Contains(text, output, StringComparison.Ordinal);
        string parameter = flag switch { "--fence" => "fence", "--dry-run" => "dryRun", _ => "withoutSource" };
        Assert.Contains($"{parameter}=true", member.Query, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_restored_source_is_reported_with_the_choices(bool hasOtherHistory)
    {
        await using FakeMember member = await FakeMember.StartAsync(Failed, "following");
        member.HasOtherHistory = hasOtherHistory;

        (_, string output) = await RunAsync("--endpoints", member.Url, "--dry-run");

        Assert.Contains(hasOtherHistory ? "State:  copying has stopped" : "State:  following", output, StringComparison.Ordinal);
        Assert.Equal(hasOtherHistory, output.Contains("take-over --without-source", StringComparison.Ordinal));
    }

    [Fact]
    public async Task After_a_lost_connection_the_members_are_asked_for_the_result()
    {
        await using FakeMember member = await FakeMember.StartAsync("half a li", "independent");

        (int code, string output) = await RunAsync("--endpoints", member.Url, "--fence");

        Assert.Equal(0, code);
        Assert.Contains("The cluster continues the takeover automatically.", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_an_answer_nothing_was_done()
    {
        (int code, _) = await RunAsync("--endpoints", "http://127.0.0.1:1", "--fence");
        Assert.Equal(1, code);
        (code, _) = await RunAsync("--unfence", "--fence");
        Assert.Equal(2, code);
    }

    [Theory]
    [InlineData("--dry-run=false", 2, "--fence=false leaves it writable")]
    [InlineData("--without-source=false", 2, "--fence=false leaves it writable")]
    [InlineData("--fence=false", 0, "it may still accept writes")]
    public async Task A_takeover_needs_a_choice_about_the_source(string flag, int exitCode, string text)
    {
        await using FakeMember member = await FakeMember.StartAsync(Done, "independent");

        (int code, string output) = await RunAsync("--endpoints", member.Url, flag);

        Assert.Equal(exitCode, code);
        Assert.Contains(text, output, StringComparison.Ordinal);
        Assert.Equal(exitCode == 0, member.Query?.Contains("fence=false", StringComparison.Ordinal) == true);
    }

    [Fact]
    public async Task The_way_back_is_one_command()
    {
        await using FakeMember member = await FakeMember.StartAsync("", "following");

        (int code, string output) = await RunAsync("--endpoints", member.Url, "--unfence");

        Assert.Equal(0, code);
        Assert.Contains("follows http://etcd:2379 again", output, StringComparison.Ordinal);
        Assert.True(member.HasReturned);
    }

    [Fact]
    public async Task The_printed_way_back_reaches_the_same_members_and_has_no_password()
    {
        await using FakeMember member = await FakeMember.StartAsync(Done, "independent");

        (_, string output) = await RunAsync("--endpoints", member.Url, "--user", "ops team:secret", "--insecure-skip-tls-verify", "--fence");

        string command = $"webetcd take-over --unfence --endpoints={member.Url} '--user=ops team' --insecure-skip-tls-verify=true";
        Assert.Contains(command + Environment.NewLine, output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refusal_names_the_address()
    {
        await using FakeMember member = await FakeMember.StartAsync(Done, "independent");
        member.IsEtcd = true;

        (int code, string output) = await RunAsync("--endpoints", member.Url, "--fence");

        Assert.Equal(1, code);
        Assert.Contains($"{member.Url}: the member answers 404", output, StringComparison.Ordinal);
    }

    private static async Task<(int Code, string Output)> RunAsync(params string[] arguments)
    {
        using StringWriter output = new();
        int code = await TakeOverCommand.RunAsync(arguments, output, output, TestContext.Current.CancellationToken);
        return (code, output.ToString());
    }

    private sealed class FakeMember(WebApplication app) : IAsyncDisposable
    {
        private string _phase = "following";

        public string Url => app.Urls.Single();

        public string Query { get; private set; } = "";

        public bool HasReturned { get; private set; }

        public bool HasOtherHistory { get; set; }

        public bool IsEtcd { get; set; }

        /// <param name="phase">The phase after the takeover.</param>
        public static async Task<FakeMember> StartAsync(string step, string phase)
        {
            WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
            builder.Logging.ClearProviders();
            WebApplication app = builder.Build();
            app.Urls.Add("http://127.0.0.1:0");
            FakeMember member = new(app);
            app.MapGet("/api/v1/follow", () => member.IsEtcd ? Results.NotFound() : Results.Text($$"""
                {
                    "phase":"{{member._phase}}","source":"http://etcd:2379","lag":3,"sourceWritesPerSecond":1.5,
                    "otherHistory":{{(member.HasOtherHistory ? "true" : "false")}}
                }
                """));
            app.MapPost("/api/v1/follow/take-over", (HttpContext http) =>
            {
                (member.Query, member._phase) = (http.Request.QueryString.Value!, phase);
                return Results.Text(step + "\n");
            });
            app.MapPost("/api/v1/follow/return", () =>
            {
                member.HasReturned = true;
                return Results.Text("{}");
            });
            await app.StartAsync(TestContext.Current.CancellationToken);
            return member;
        }

        public ValueTask DisposeAsync() => app.DisposeAsync();
    }
}
