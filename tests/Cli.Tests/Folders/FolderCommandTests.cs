using System.Text.Json;
using WebEtcd.Cli.Folders;
using WebEtcd.Logic.Files;
using WebEtcd.Testing;
using static WebEtcd.Cli.Tests.ScriptedMember;

namespace WebEtcd.Cli.Tests.Folders;

[Trait(Gate.Trait, Gate.Only)]
public sealed class FolderCommandTests : FolderTest
{
    private const string Broken = "{'key':'f/a','action':'update','breaks':'json','diff':[]}";
    private const string Leased = "{'key':'f/a','action':'update','hasLease':true,'diff':[]}";
    private const string Spared = "{'key':'f/z','action':'leased'}";
    private const string Forbidden = "{'key':'f/a','action':'forbidden','wouldBe':'update','diff':['-0','+1']}";

    [Theory]
    [InlineData("Diff", "d", "Give DIRECTORY and FOLDER; --help explains the command.")]
    [InlineData("Diff", "d|f|g", "Give DIRECTORY and FOLDER; --help explains the command.")]
    [InlineData("Diff", "|f", "DIRECTORY is empty.")]
    [InlineData("Diff", "d|", "FOLDER is empty.")]
    [InlineData("Diff", "d|f|--yes", "--yes is not a known flag")]
    [InlineData("Diff", "d|f|--unchanged-since=", "--unchanged-since '': must be a whole number.")]
    [InlineData("Apply", "d|f", "There is no terminal to ask. Add --yes to write without a question.")]
    [InlineData("Apply", "d|f|-y|--note=a\tb", "--note 'a\tb': must be one line of at most 256 bytes.")]
    [InlineData("Rollback", "f|--to=3", "There is no terminal to ask. Add --yes to write without a question.")]
    [InlineData("Rollback", "|--to=3|-y", "FOLDER is empty.")]
    [InlineData("Rollback", "f|-y", "--to is missing. Give a revision, or a time such as '2h ago'.")]
    [InlineData("Rollback", "f|-y|--to=0", "--to '0': must be a time")]
    public async Task Bad_arguments_exit_with_2(string action, string args, string error)
    {
        Assert.Equal(2, await FolderCommand.RunAsync(Enum.Parse<FolderAction>(action), args.Split('|'), new Terminal(Output, Errors), Stop.Token));

        Assert.Contains(error, Assert.Single(Errors.Lines), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 0, "No changes in f/ at revision 9")]
    [InlineData(Spared, 0, "keep f/z (has a lease)|No changes in f/ at revision 9")]
    [InlineData(UpdateA + "," + CreateB, 1, "update f/a|  -0|  +1|create f/b|  +2|1 to create, 1 to update, 0 to delete in f/ at revision 9")]
    [InlineData(Forbidden, 1, "update f/a|  -0|  +1|0 to create, 1 to update, 0 to delete in f/ at revision 9")]
    [InlineData(
        "{'key64':'Zi8b/w==','action':'delete'}",
        1,
        @"delete f/\x1b\xff|  (the values are not shown)|0 to create, 0 to update, 1 to delete in f/ at revision 9")]
    public async Task Diff_shows_the_plan_and_writes_nothing(string keys, int exitCode, string lines)
    {
        Member.On("dryRun", Plan(keys));

        Assert.Equal(exitCode, await RunAsync("diff"));

        Assert.Equal(lines, string.Join('|', Output.Lines), ignoreCase: true);
        Assert.Empty(Errors.Lines);
        Assert.Empty(Member.Seen("import"));
    }

    [Theory]
    [InlineData("'action':'update','breaks':'json'", "update f/a (invalid json)")]
    [InlineData("'action':'update','breaks':'xml','unchecked':true", "update f/a (too long to check as xml)")]
    [InlineData("'action':'create','looksInvalid':'yaml'", "create f/a (looks like invalid yaml)")]
    [InlineData("'action':'update','hasLease':true", "update f/a (has a lease)")]
    [InlineData("'action':'leased','lock':true", "keep f/a (belongs to a lock or an election)")]
    [InlineData("'action':'leaseEnded'", "keep f/a (its lease has ended)")]
    [InlineData("'action':'lockReleased'", "keep f/a (its lock was released)")]
    public async Task A_key_has_its_marks(string fields, string line)
    {
        Member.On("dryRun", Plan($"{{'key':'f/a',{fields}}}"));

        await RunAsync("diff");

        Assert.Equal(line, Output.Lines[0]);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public async Task Several_steps_are_announced(int count, bool isAnnounced)
    {
        Member.On("dryRun", Plan(UpdateA, $",'steps':{{'count':{count},'detail':'Why.'}}"));

        await RunAsync("diff");

        Assert.Equal(isAnnounced, Output.Has("revisions. Why."));
    }

    [Fact]
    public async Task A_terminal_gets_colours()
    {
        Adjust = terminal => terminal with { HasColors = true };

        await RunAsync("diff");

        Assert.Equal(["\e[1mupdate f/a\e[0m", "  \e[31m-0\e[0m", "  \e[32m+1\e[0m"], Output.Lines[..3]);
    }

    [Theory]
    [InlineData(Broken, "--invalid=write", "invalid=write", "--invalid keep")]
    [InlineData(Leased, "--remove-leases", "leased=remove", "add --remove-leases")]
    [InlineData("{'key':'f/a','action':'leased','lock':true}", "--remove-leases", "leased=remove", "add --remove-leases")]
    public async Task A_marked_key_needs_its_flag(string key, string flag, string parameter, string advice)
    {
        Member.On("dryRun", Plan($"{key},{CreateB}"));

        Assert.Equal((3, 1), (await RunAsync("diff"), await RunAsync("apply -y")));
        AssertError(advice);
        AssertError(": f/a. ");
        Assert.True(Output.Has("create f/b"));
        Assert.Empty(Member.Seen("import"));

        Assert.Equal((1, 0), (await RunAsync("diff", flag), await RunAsync("apply -y", flag)));
        Assert.Contains(parameter, Member.Seen("import")[0].Query.Select(pair => $"{pair.Key}={pair.Value}"));
    }

    [Theory]
    [InlineData("diff", "not_possible", 3, "If all keys are really to be replaced, add --replace-all.")]
    [InlineData("apply -y", "not_possible", 1, "If all keys are really to be replaced, add --replace-all.")]
    [InlineData("rollback -y --to=3", "not_found", 1, "To delete the keys that it has now, add --replace-all.")]
    public async Task The_plan_that_replace_all_would_allow_is_shown(string line, string code, int exitCode, string advice)
    {
        Member.On("dryRun", http => (http.Request.Query.ContainsKey("replaceAll") ? Plan(CreateB) : Problem(400, code))(http));

        Assert.Equal(exitCode, await RunAsync(line));
        AssertError(advice);
        Assert.Equal("create f/b", Output.Lines[0]);
        Assert.Empty(Member.Seen("import").Concat(Member.Seen("restore")));

        Assert.Equal(line == "diff" ? 1 : 0, await RunAsync(line, "--replace-all"));
        Assert.All(Member.Seen("import").Concat(Member.Seen("restore")), seen => Assert.Contains("replaceAll", seen.Query.Keys));
    }

    [Fact]
    public async Task A_plan_is_made_only_after_another_operation_has_ended()
    {
        Member.On("dryRun", Plan("", ",'folderBusy':true"), Plan("", ",'folderBusy':true"), Plan(UpdateA));

        Assert.Equal(0, await RunAsync("apply -y"));

        Assert.Single(Member.Seen("import"));
        Assert.Single(Errors.Lines, line => line.Contains("Waiting for another bulk operation", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_member_of_the_previous_release_gets_no_request()
    {
        Member.On("cluster", Json("{'clusterId':'c1'}"));

        Assert.Equal(3, await RunAsync("diff"));

        AssertError("it runs an earlier release");
        Assert.Empty(Member.Seen("dryRun"));
    }

    [Fact]
    public async Task A_full_folder_is_refused()
    {
        Member.On("dryRun", Plan(UpdateA, ",'folderFull':'f/ is full.'"));

        Assert.Equal(3, await RunAsync("diff"));

        AssertError("f/ is full.");
    }

    [Fact]
    public async Task Apply_refuses_a_forbidden_key_before_it_asks()
    {
        Member.On("dryRun", Plan(Forbidden));
        Adjust = terminal => terminal with { ReadLine = () => "y" };

        Assert.Equal(1, await RunAsync("apply"));

        Assert.Equal(["webetcd apply: You may not write f/a. Use a login or a token with write permission."], Errors.Lines);
    }

    [Theory]
    [InlineData("diff --unchanged-since=4", "dryRun", "changed", "Keys have changed since --unchanged-since 4: f/a. Run 'webetcd diff'")]
    [InlineData("diff --unchanged-since=4", "dryRun", "compacted", "compacted since --unchanged-since 4")]
    [InlineData("diff --unchanged-since=40", "dryRun", "future_revision", "has not reached --unchanged-since 40")]
    [InlineData("diff", "dryRun", "too_large", "which is sent as one file. Detail of too_large.")]
    [InlineData("diff", "dryRun", "bad_file", "The member refuses the directory")]
    [InlineData("diff", "dryRun", "bad_parameter", "an earlier release")]
    [InlineData("diff --replace-all", "dryRun", "not_possible", "Detail of not_possible.")]
    [InlineData("rollback -y --to=3", "dryRun", "compacted", "--to 3: Detail of compacted.")]
    [InlineData("rollback -y --to=3", "dryRun", "unknown_time", "--to 3: Detail of unknown_time.")]
    [InlineData("rollback -y --to=3", "dryRun", "future_revision", "--to 3: Detail of future_revision.")]
    [InlineData("rollback -y --to=3", "dryRun", "bad_parameter", "--to 3: Detail of bad_parameter.")]
    [InlineData("rollback -y --to=3", "restore", "compacted", "compacted since revision 9, which was shown")]
    [InlineData("apply -y", "import", "changed", "Keys have changed since revision 9, which was shown: f/a. Run the command again")]
    [InlineData("apply -y", "import", "has_lease", "add --remove-leases")]
    public async Task A_refusal_is_worded_with_the_flags(string line, string route, string code, string text)
    {
        bool isDiff = line.StartsWith("diff", StringComparison.Ordinal);
        Member.On(route, Problem(400, code, ",'keys':[{'key':'f/a','action':'changedSince'}]"));

        Assert.Equal(isDiff ? 3 : 1, await RunAsync(line));

        AssertError(text);
        Assert.Single(Member.Seen("dryRun"));
        Assert.Equal(isDiff ? null : "Nothing was written.", Output.Lines.LastOrDefault());
    }

    [Fact]
    public async Task Apply_writes_the_bytes_and_the_revision_that_it_has_shown()
    {
        Member.On("cluster", Json("{'clusterId':'c1','clusterName':'production'}"));
        Adjust = terminal => terminal with
        {
            ReadLine = () =>
            {
                File.WriteAllText(Path.Combine(Root, "a"), "edited during the question");
                return " Yes";
            },
        };

        Assert.Equal(0, await RunAsync("apply --unchanged-since=4", "--note=50% für"));

        Assert.Equal([$"Change 2 keys of f/ in cluster production (c1) at {Member.Url}? [y/N] "], Errors.Lines);
        Assert.Equal("4", Member.Seen("dryRun")[0].Query["unchangedSince"]);
        SeenRequest write = Assert.Single(Member.Seen("import"));
        Assert.Equal("key=f/ format=zip from= overwrite=true prune=true unchangedSince=9", string.Join(' ', write.Query.Select(p => $"{p.Key}={p.Value}")));
        Assert.Equal("50%25%20f%C3%BCr", write.Headers["Etcd-Note"]);
        Assert.Equal("1"u8, KeyFiles.Read("", write.Body).Values[0].Value);
        Assert.Equal(["Wrote 2 keys as import-9-1, up to revision 11.", "To take the change back, run:", "webetcd rollback f/ --to 9"], Output.Lines[^3..]);
    }

    [Theory]
    [InlineData("y", 0)]
    [InlineData("n", 1)]
    [InlineData("", 1)]
    [InlineData(null, 1)]
    public async Task Only_yes_writes(string? answer, int exitCode)
    {
        Adjust = terminal => terminal with { ReadLine = () => answer };

        Assert.Equal(exitCode, await RunAsync("apply"));

        AssertError("in cluster c1 at");
        Assert.Equal(1 - exitCode, Member.Seen("import").Length);
    }

    [Theory]
    [InlineData("", "No changes in f/ at revision 9")]
    [InlineData("{'key':'f/a','action':'keep','breaks':'json'}", "0 to delete, 1 kept although different in f/ at revision 9")]
    public async Task Apply_without_a_write_neither_asks_nor_prints_a_rollback(string keys, string summary)
    {
        Member.On("dryRun", Plan(keys));
        Adjust = terminal => terminal with { ReadLine = () => "n" };

        Assert.Equal(0, await RunAsync("apply --invalid=keep"));

        Assert.EndsWith(summary, Output.Lines[^2], StringComparison.Ordinal);
        Assert.Equal("Nothing was written.", Output.Lines[^1]);
    }

    [Theory]
    [InlineData(CreateB, "", " --replace-all")]
    [InlineData(CreateB + "," + Spared, ",'unchanged':0", " --replace-all")]
    [InlineData(CreateB, ",'unchanged':1", "")]
    [InlineData(UpdateA, ",'unchanged':0", "")]
    public async Task The_rollback_of_a_first_apply_may_empty_the_folder(string keys, string more, string flag)
    {
        Member.On("dryRun", Plan(keys, more));

        Assert.Equal(0, await RunAsync("apply -y"));

        Assert.Equal($"webetcd rollback f/ --to 9{flag}", Output.Lines[^1]);
    }

    [Theory]
    [InlineData("--login=ann:secret")]
    [InlineData("--user=ann --password=secret")]
    public async Task The_rollback_has_the_connection_flags_without_a_password(string login)
    {
        Member.On("authenticate", Json("{'token':'t'}"));

        Assert.Equal(0, await RunAsync($"apply -y {login} --endpoints={Member.Url.Replace("//", "//ann:secret@", StringComparison.Ordinal)}"));

        Assert.Equal($"webetcd rollback f/ --to 9 --endpoints={Member.Url} --user=ann", Output.Lines[^1]);
        Assert.Equal(2, Member.Seen("authenticate").Length);
    }

    [Theory]
    [InlineData("2h", "2h")]
    [InlineData("7", "7")]
    [InlineData("2020-01-31 14:00 +01:00", "2020-01-31T13:00:00.000Z")]
    public async Task Rollback_restores_the_revision_that_it_has_shown(string target, string parameter)
    {
        Member.On("dryRun", Plan($"{Broken},{CreateB}", ",'restoredRevision':7"));

        Assert.Equal(0, await RunAsync("rollback -y --to", target));

        Assert.Equal(parameter, Member.Seen("dryRun")[0].Query["revision"]);
        Assert.Equal("key=f/ revision=7 unchangedSince=9", string.Join(' ', Member.Seen("restore")[0].Query.Select(p => $"{p.Key}={p.Value}")));
        Assert.Contains("The target is revision 7.", Output.Lines);
        Assert.Equal("webetcd rollback f/ --to 9", Output.Lines[^1]);
    }

    [Theory]
    [InlineData("")]
    [InlineData("," + CreateB)]
    public async Task A_partial_result_is_a_failure(string writes)
    {
        const string Ended = "{'key':'f/gone','action':'leaseEnded'}";
        Member.On("dryRun", Plan(Ended + writes, writes.Length == 0 ? ",'partial':true" : ""))
            .On("restore", Plan(Ended + writes, ",'partial':true,'lastRevision':10"));

        Assert.Equal(1, await RunAsync("rollback -y --to=3"));

        AssertError("Not all keys are as asked: f/gone.");
    }

    [Fact]
    public async Task JSON_is_one_object_also_for_a_reader_and_for_a_failure()
    {
        Member.On("dryRun", Plan("{'key':'f/a','action':'forbidden','wouldBe':'update','breaks':'json'}"));

        Assert.Equal(3, await RunAsync("diff -w json"));

        JsonElement json = OutputJson;
        Assert.Equal("""[{"key":"f/a","action":"update","breaks":"json"}]""", json.GetProperty("keys").GetRawText());
        Assert.Equal("""{"create":0,"update":1,"delete":0}""", json.GetProperty("counts").GetRawText());
        Assert.Equal((9, true, "--invalid"), (json.NumberOf("revision"), json.IsSet("differs"), json.GetProperty("errors")[0].TextOf("flag")));
        Assert.False(json.TryGetProperty("written", out _));
        Assert.Single(Errors.Lines);
    }

    [Theory]
    [InlineData("apply -w json", true)]
    [InlineData("apply -w json -y", false)]
    public async Task JSON_has_the_result_and_a_question_has_the_plan_before_it(string line, bool showsPlan)
    {
        Adjust = terminal => terminal with { ReadLine = () => "y" };

        Assert.Equal(0, await RunAsync(line));

        Assert.Equal(showsPlan, Errors.Has("update f/a"));
        Assert.EndsWith(
            """
            "written":["f/a","f/b"],"runs":["import-9-1"],"lastRevision":11,"rollback":"webetcd rollback f/ --to 9","errors":[]}
            """,
            OutputJson.GetRawText(),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_long_operation_shows_that_it_is_working()
    {
        Adjust = terminal => terminal with { Limits = Patient with { Progress = TimeSpan.FromMilliseconds(20) } };
        Member.On("import", async http =>
        {
            await Patience.UntilAsync(() => Errors.Has("Still writing after"));
            await Written(http);
        });

        Assert.Equal(0, await RunAsync("apply -y"));
    }
}
