using Microsoft.AspNetCore.Http;
using WebEtcd.Cli.Folders;
using WebEtcd.Testing;
using static WebEtcd.Cli.Tests.ScriptedMember;

namespace WebEtcd.Cli.Tests.Folders;

/// <summary>What apply does and says after a write whose outcome is unknown, or that has ended halfway.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class LostAnswerTests : FolderTest
{
    private const string Rollback = "webetcd rollback f/ --to 9";
    private const string ChangedB = ",'keys':[{'key':'f/b','action':'changedSince'}]";

    private static readonly RequestDelegate NoRuns = Json("{'runs':[{'id':'other','state':'running'},{'id':'import-9-1','state':'unfinished'}]}");
    private static readonly RequestDelegate Running = Json("{'runs':[{'id':'import-9-1','state':'running'}]}");

    [Fact]
    public async Task A_complete_change_is_a_success_whatever_has_happened_since()
    {
        Member.On("import", Cut, Problem(412, "changed")).On("changes", History("b", ",'next':'10.1'"), History("a"));

        Assert.Equal(0, await RunAsync("apply -y"));

        SeenRequest write = Assert.Single(Member.Seen("import"));
        Dictionary<string, string> query = Member.Seen("changes")[1].Query;
        Assert.Equal(("f/", "10", write.Headers["User-Agent"], "10.1"), (query["key"], query["from"], query["client"], query["cursor"]));
        AssertResult("Wrote 2 keys as import-9-1, up to revision 10.");
    }

    [Fact]
    public async Task An_operation_that_continues_is_awaited()
    {
        Member.On("import", Cut).On("changes", History("a"), History(""), History("b")).On("runs", Running);

        Assert.Equal(0, await RunAsync("apply -y"));

        Assert.Single(Member.Seen("import"));
        Assert.Equal("21", Member.Seen("changes")[1].Query["from"]);
    }

    [Fact]
    public async Task An_operation_that_has_stopped_is_continued_with_the_first_revision()
    {
        Member.On("import", Problem(503, "unavailable"), Plan(CreateB, ",'run':'import-9-1','lastRevision':21"))
            .On("changes", History("a"), History(""), History(""), Problem(403, "permission_denied"))
            .On("runs", Running, NoRuns);

        Assert.Equal(0, await RunAsync("apply -y"));

        Assert.Equal(["9", "9"], Member.Seen("import").Select(seen => seen.Query["unchangedSince"]));
        AssertResult("Wrote 2 keys as import-9-1, up to revision 21.");
    }

    [Fact]
    public async Task A_late_first_request_counts_although_the_second_has_nothing_to_write()
    {
        Member.On("import", Cut, Plan("")).On("changes", History(""), History("a b"));

        Assert.Equal(0, await RunAsync("apply -y"));

        AssertResult("Wrote 2 keys as import-9-1, up to revision 10.");
    }

    [Theory]
    [InlineData("keys_skipped")]
    [InlineData("not_possible")]
    public async Task A_collision_with_the_first_request_is_no_failure(string code)
    {
        Member.On("import", Cut, Problem(409, code), Written).On("changes", History(""));

        Assert.Equal(0, await RunAsync("apply -y"));
    }

    [Fact]
    public async Task A_change_by_another_client_ends_the_repetition()
    {
        Member.On("import", Cut, Problem(412, "changed", ChangedB), Written).On("changes", History("a")).On("runs", NoRuns);

        Assert.Equal(1, await RunAsync("apply -y"));

        AssertError("Keys have changed since revision 9, which was shown: f/b.");
        AssertResult("Wrote at least 1 of 2 keys: f/a. More may have been written");
    }

    [Fact]
    public async Task A_refusal_halfway_says_what_was_written()
    {
        Member.On("import", Problem(409, "keys_skipped", ChangedB + ",'lastRevision':10"), Written).On("changes", History("a")).On("runs", NoRuns);

        Assert.Equal(1, await RunAsync("apply -y"));

        AssertError("Keys have changed since");
        AssertResult("Wrote 1 of 2 keys: f/a.");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_outcome_that_cannot_be_read_is_not_called_nothing(bool isAnswered)
    {
        Member.On("import", isAnswered ? Problem(507, "no_space", ",'lastRevision':10") : Cut).On("changes", Problem(403, "permission_denied"));

        Assert.Equal(1, await RunAsync("apply -y"));

        AssertResult("Wrote at least 0 of 2 keys. More may have been written");
    }

    [Fact]
    public async Task A_refusal_of_a_proxy_has_written_nothing()
    {
        Member.On("import", Json("<html>", 413));

        Assert.Equal(1, await RunAsync("apply -y"));

        Assert.Equal("Nothing was written.", Output.Lines[^1]);
    }

    [Theory]
    [InlineData("", FolderWrite.MaxIdleAttempts)]
    [InlineData("a", FolderWrite.MaxIdleAttempts + 2)]
    public async Task Requests_that_write_nothing_are_not_repeated_for_ever(string written, int attempts)
    {
        Member.On("import", Problem(503, "unavailable")).On("changes", History(""), History(written)).On("runs", NoRuns);

        Assert.Equal(1, await RunAsync("apply -y"));

        Assert.Equal(attempts, Member.Seen("import").Length);
        Assert.Equal(Rollback, Output.Lines[^1]);
    }

    [Fact]
    public async Task An_interrupted_write_prints_its_rollback()
    {
        Member.On("import", Hang);
        Task<int> applying = RunAsync("apply -y");
        await Patience.UntilAsync(() => Member.Seen("import").Length > 0);

        await Stop.CancelAsync();

        Assert.Equal(1, await applying);
        Assert.Equal(["webetcd apply: The command was interrupted."], Errors.Lines);
        AssertResult("Wrote at least 0 of 2 keys.");
    }

    /// <param name="names">Separated by spaces.</param>
    private static RequestDelegate History(string names, string more = "")
    {
        IEnumerable<string> changes = names.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(name => $"{{'revision':10,'key':'f/{name}','run':'import-9-1'}}");
        return Json($"{{'revision':20,'changes':[{string.Join(',', changes)}]{more}}}");
    }

    private void AssertResult(string start)
    {
        Assert.StartsWith(start, Output.Lines[^3], StringComparison.Ordinal);
        Assert.Equal(Rollback, Output.Lines[^1]);
    }
}
