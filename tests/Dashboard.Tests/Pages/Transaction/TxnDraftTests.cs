using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Transaction;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Dashboard.Tests.Pages.Transaction;

public sealed class TxnDraftTests
{
    private static readonly ClientCommands Commands = new(new Uri("http://h:1/"), user: null);

    private static TxnDraft All => TxnDraft.Parse(
        ["version = k 0", "create != k 1", "mod > k 2", "value < k hello%20you", "lease = k abc"],
        ["put /a b%0Ac 694d8b0c1f2a4e11", "get k", "get-prefix "],
        ["delete k", "delete-prefix /p/"]);

    [Fact]
    public void A_draft_of_countless_lines_is_read_only_up_to_a_limit()
    {
        var draft = TxnDraft.Parse(string.Join('\n', Enumerable.Repeat("then get k", 100_000)));
        Assert.Equal((TxnDraft.MaxLines, TxnDraft.MaxTextLines - TxnDraft.MaxLines), (draft.Then.Count, draft.InvalidLines.Count));
    }

    [Fact]
    public void Lines_are_read_back_unchanged()
    {
        Assert.Equal(All.Text, TxnDraft.Parse(All.Text).Text);
        Assert.Null(All.Problem());
        string odd = " %\r\n=&?\\xff \u202e";
        TxnDraft draft = new() { Then = { new TxnOp { Key = odd, Value = odd, Lease = odd } }, Compares = { new TxnCompare { Key = odd, Operand = "" } } };
        var back = TxnDraft.Parse(draft.Text);
        Assert.Equal((odd, odd, odd), (back.Then[0].Key, back.Then[0].Value, back.Then[0].Lease));
        Assert.Equal((odd, ""), (back.Compares[0].Key, back.Compares[0].Operand));
        var nothing = TxnDraft.Parse(["mod ~ k 1", "size = k 1", "mod = k"], ["fly k", "get", "get a b"], [""]);
        Assert.True(nothing.IsEmpty);
        Assert.Equal(["if mod ~ k 1", "if size = k 1", "if mod = k", "then fly k", "then get", "then get a b", "else "], nothing.InvalidLines);
    }

    [Fact]
    public void The_request_matches_the_lines()
    {
        TxnRequest request = All.ToRequest();
        Assert.Equal(
            [Compare.Types.CompareTarget.Version, Compare.Types.CompareTarget.Create, Compare.Types.CompareTarget.Mod, Compare.Types.CompareTarget.Value, Compare.Types.CompareTarget.Lease],
            request.Compare.Select(compare => compare.Target));
        Assert.Equal(
            [Compare.Types.CompareResult.Equal, Compare.Types.CompareResult.NotEqual, Compare.Types.CompareResult.Greater, Compare.Types.CompareResult.Less, Compare.Types.CompareResult.Equal],
            request.Compare.Select(compare => compare.Result));
        Assert.Equal((1L, 2L, "hello you", 0xabcL), (request.Compare[1].CreateRevision, request.Compare[2].ModRevision, request.Compare[3].Value.ToStringUtf8(), request.Compare[4].Lease));
        Assert.Equal(("b\nc", 0x694d8b0c1f2a4e11), (request.Success[0].RequestPut.Value.ToStringUtf8(), request.Success[0].RequestPut.Lease));
        Assert.Equal((0L, (long)TxnOp.ReadLimit), (request.Success[1].RequestRange.Limit, request.Success[2].RequestRange.Limit));
        Assert.Equal("\0\0", request.Success[2].RequestRange.Key.ToStringUtf8() + request.Success[2].RequestRange.RangeEnd.ToStringUtf8());
        Assert.Equal("/p0", request.Failure[1].RequestDeleteRange.RangeEnd.ToStringUtf8());
    }

    [Fact]
    public void The_curl_command_has_text_where_it_can()
    {
        var draft = TxnDraft.Parse(["value != k it's"], ["put \\xff v", "get-prefix "], []);
        Assert.Equal(
            """
            curl http://h:1/api/v1/txn -d '{
              "if": [
                {"key":"k","value":"it'\''s","is":"!="}
              ],
              "then": [
                {"op":"put","key64":"/w==","value":"v"},
                {"op":"get","key":"","prefix":true,"limit":100}
              ]
            }'
            """.ReplaceLineEndings("\n"),
            TxnCurl.Write(draft.ToRequest(), Commands));
        Assert.Null(TxnCurl.Write(TxnDraft.Parse([], ["delete-prefix "], []).ToRequest(), Commands));
    }

    [Fact]
    public void The_etcdctl_command_escapes_special_text()
    {
        var draft = TxnDraft.Parse(["value = q\"k it's"], ["put -k -v abc", "put k $HOME`x`\\ü%0A", "delete-prefix "], []);
        Assert.Equal(
            "etcdctl --endpoints=http://h:1 txn <<'EOF'\nvalue(\"q\\\"k\") = \"it's\"\n\n"
            + "put --lease=abc -- \"-k\" \"-v\"\nput \"k\" \"$HOME`x`\\\\\\xc3\\xbc\\n\"\ndel --prefix \"\"\n\n\nEOF",
            TxnCommand.Write(draft, Commands));
    }

    [Fact]
    public void A_long_transaction_has_no_address()
    {
        Assert.NotNull(TxnAddress.Link(All));
        Assert.Null(TxnAddress.Link(TxnDraft.Parse([], ["put k " + new string('v', 10_000)], [])));
    }
}
