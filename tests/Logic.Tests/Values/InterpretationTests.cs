using System.Buffers;
using System.Text;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Logic.Values;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Logic.Tests.Values;

/// <summary>The limits of the budget with 256 MiB, as docs/reference/limits.md states them.</summary>
public sealed class InterpretationTests : IDisposable
{
    private const long MiB = 1 << 20;

    private readonly IDisposable _limit = ValueHosts.WithMemoryLimit(Ceilings.MinLimitBytes);

    public void Dispose() => _limit.Dispose();

    [Fact]
    public void Each_limit_admits_its_last_unit_and_no_more()
    {
        Assert.Null(ReasonOf(() => ValueBudget.Build(24 * MiB)));
        Assert.Equal(PlainReason.TooLarge, ReasonOf(() => ValueBudget.Build((24 * MiB) + 1)));
        Assert.Null(ReasonOf(() => ValueBudget.Write(4 * MiB)));
        Assert.Equal(PlainReason.TooLarge, ReasonOf(() => ValueBudget.Write((4 * MiB) + 1)));
        Assert.Null(ReasonOf(() => ValueBudget.Step(96 * MiB)));
        Assert.Equal(PlainReason.TooMuchWork, ReasonOf(() => ValueBudget.Step((96 * MiB) + 1)));
    }

    [Theory]
    [InlineData(380, false)]
    [InlineData(388, true)]
    public void Allocated_bytes_count_although_they_are_garbage(int megabytes, bool isOver) => Assert.Equal(
        isOver ? PlainReason.TooLarge : null,
        ReasonOf(() =>
        {
            for (int i = 0; i < megabytes * 16; i++)
            {
                ValueBudget.Step(GC.AllocateUninitializedArray<byte>(64 * 1024).Length / 16);
            }
        }));

    [Fact]
    public void Nested_calls_share_the_budget_and_leave_the_fallback_to_the_outermost()
    {
        void Nested() => Assert.Null(ReasonOf(() => ValueBudget.Build(13 * MiB)));
        Assert.Null(ReasonOf(Nested));
        Assert.Equal(PlainReason.TooLarge, ReasonOf(() => Array.ForEach([1, 2], _ => Nested())));
        Assert.Null(ReasonOf(() => Array.ForEach([1, 2], _ =>
        {
            ValueBudget.NextValue();
            Nested();
        })));
    }

    [Fact]
    public void Any_exception_gives_the_fallback_and_is_reported()
    {
        Exception[] errors = [new FormatException(), new OperationCanceledException(), new InsufficientMemoryException()];
        List<Exception> reported = [];
        using IDisposable reporting = Interpretation.Use(host => host with { OnFailure = reported.Add });
        Assert.All(errors, error => Assert.Equal(PlainReason.Failed, ReasonOf(() => throw error)));
        Assert.Equal(PlainReason.TooDeep, ReasonOf(() => ValueBudget.RequireDepth(101)));
        Assert.Equal(errors, reported);

        using IDisposable strict = ValueHosts.WithoutFallback();
        Assert.Throws<FormatException>(() => ReasonOf(() => throw errors[0]));
    }

    [Fact]
    public async Task A_caller_that_gives_up_gets_no_fallback()
    {
        using CancellationTokenSource caller = new();
        await caller.CancelAsync();
        await Assert.ThrowsAsync<OperationCanceledException>(async () =>
            await Interpretation.Host.Ledger.InterpretAsync(
                () => ReasonOf(() => ValueBudget.Step(5000)), CallContext.None.WithCancellation(caller.Token)));
    }

    [Theory]
    [InlineData(100, false)]
    [InlineData(101, true)]
    public void Json_that_is_too_deep_to_check_is_hidden_whole(int levels, bool isHidden)
    {
        byte[] value = Encoding.UTF8.GetBytes($"[\"key\",{HardValues.Lists(levels - 1, 1, 1)}]");
        Assert.Equal(isHidden, Secrets.Hide("a"u8, value) is { } hidden && HiddenValue.Is(hidden));
    }

    [Fact]
    public void Long_texts_are_searched_and_written_across_their_pieces()
    {
        foreach (int spaces in Enumerable.Range(15_970, 40))
        {
            Assert.NotNull(Secrets.Hide("a"u8, Encoding.UTF8.GetBytes(new string(' ', spaces) + "hooks.slack.com/services/a")));
        }

        string text = new string('a', 8191) + HardValues.Repeat("😀\\n", 9000);
        Assert.Equal($"[\n  \"{text}\"\n]", ValueText.Of(Encoding.UTF8.GetBytes($"[\"{text}\"]"), ValueFormat.Json, 1 << 20).Shown);
    }

    [Theory]
    [InlineData(256, null)]
    [InlineData(257, "Nested too deeply to lay out, shown as text.")]
    public void The_viewer_indents_256_levels(int levels, string? problem) =>
        Assert.Equal(problem, ValueText.Of(Encoding.UTF8.GetBytes(HardValues.Lists(levels, 1, 1)), ValueFormat.Json, 1000).Problem);

    [Theory]
    [InlineData(100, true)]
    [InlineData(101, false)]
    public void Envelopes_share_one_depth(int envelopes, bool isLaidOut) =>
        Assert.Equal(isLaidOut, KubernetesYaml.Of(HardValues.Envelopes(envelopes, StoredObject.Of("v1", "ConfigMap"))) is not null);

    [Theory]
    [InlineData(99, true)]
    [InlineData(100, false)]
    public void Embedded_json_continues_the_depth_of_its_object(int levels, bool isLaidOut) => Assert.Equal(
        isLaidOut, KubernetesYaml.Of(HardValues.Envelopes(1, Encoding.UTF8.GetBytes(HardValues.Lists(levels, 1, 1)))) is not null);

    [Theory]
    [InlineData(10_000, true)]
    [InlineData(10_001, false)]
    public void Xml_may_have_ten_thousand_levels(int levels, bool isValid) => Assert.Equal(
        isValid, DraftCheck.Of($"{HardValues.Repeat("<a>", levels)}x{HardValues.Repeat("</a>", levels)}", ValueFormat.Xml) is null);

    [Theory]
    [InlineData(@"\ud83d\ude00", true)]
    [InlineData(@"a\uD83D\uDE00\uD7FF\n", true)]
    [InlineData(@"\\ud83d", true)]
    [InlineData(@"\ud83d", false)]
    [InlineData(@"\ud83dx\ude00", false)]
    [InlineData(@"\uDBFF\ud83d\ude00", false)]
    [InlineData(@"\uDC00", false)]
    public void Half_a_character_in_a_name_or_string_damages_an_object_that_is_still_recognized(string text, bool isWhole)
    {
        foreach (string field in (string[])[$"\"{text}\":1", $"\"spec\":\"{text}\"", $"\"apiVersion\":\"{text}\""])
        {
            using IDisposable strict = ValueHosts.WithoutFallback();
            byte[] value = Encoding.UTF8.GetBytes($$"""{ {{field}},"kind":"A","metadata":{"uid":"1","apiVersion":1} }""");
            Assert.True(KubernetesYaml.IsObject(value));
            Assert.Equal(isWhole, KubernetesYaml.Of(value) is not null);
        }
    }

    [Theory]
    [InlineData("""{"apiVersion":"v1","kind":"Secret","metadata":{"uid":"1"}}""", true, true)]
    [InlineData("""{"apiVersion":"v1","kind":"S\u0065cret","kind":"A","metadata":{"uid":"1"}}""", true, true)]
    [InlineData("""{"apiVersion":"a/v1","kind":"Secret","metadata":{"uid":"1"}}""", true, false)]
    [InlineData("""{"apiVersion":"v1","kind":"A","spec":{"kind":"Secret"},"metadata":{"uid":"1"}}""", true, false)]
    [InlineData("""{"apiVersion":"v1","kind":"","metadata":{"uid":"1"}}""", false, false)]
    [InlineData("""{"apiVersion":"v1","kind":"A","metadata":{"uid":1}}""", false, false)]
    [InlineData("""{"apiVersion":"v1","kind":"A","metadata":{"name":"a"},"spec":{"uid":"1"}}""", false, false)]
    [InlineData("""{"apiVersion":"v1","kind":"A","metadata":{"owner":{"uid":"1"}}}""", false, false)]
    [InlineData("""{"apiVersion":"v1","metadata":{"uid":"1","owner":{"kind":"A"}}}""", false, false)]
    [InlineData("""{"apiVersion":"v1","kind":"A","metadata":{"uid":"1"}""", false, false)]
    public void An_object_in_json_has_a_kind_and_a_uid(string json, bool isObject, bool isSecret)
    {
        byte[] value = Encoding.UTF8.GetBytes(json);
        Assert.Equal((isObject, isSecret), (KubernetesYaml.IsObject(value), KubernetesYaml.IsSecret(value)));
    }

    [Fact]
    public void A_map_entry_of_the_wrong_type_damages_its_object()
    {
        using IDisposable strict = ValueHosts.WithoutFallback();
        byte[] WithEntry(byte[] value) => StoredObject.Of("v1", "Secret", StoredObject.Message(2, StoredObject.Text(1, "a"), value));
        Assert.NotNull(KubernetesYaml.Of(WithEntry(StoredObject.Text(2, "b"))));
        Assert.Null(KubernetesYaml.Of(WithEntry(StoredObject.Number(2, 0))));
    }

    [Fact]
    public void A_toml_text_that_ends_within_an_escape_is_an_error()
    {
        using IDisposable strict = ValueHosts.WithoutFallback();
        Assert.Equal(2, DraftCheck.Of("a = 1\ndir = \"C:\\", ValueFormat.Toml)!.Line);
        Assert.Equal(ValueFormat.Toml, BreakOf("a = 1\ndir = \"C:\"", "a = 1\ndir = \"C:\\")?.Format);
    }

    [Fact]
    public void A_check_that_throws_breaks_the_syntax()
    {
        Assert.Equal("The syntax could not be checked.", DraftCheck.Of(null!, ValueFormat.Json)!.Message);
        using ThrowingBytes unreadable = new();
        Assert.Equal(ValueFormat.Json, SyntaxBreak.Of("key"u8, "{}"u8.ToArray(), unreadable.Memory)?.Format);
    }

    [Theory]
    [InlineData(ValueFormat.Xml, "<a>", "</a>", 512 * 1024)]
    [InlineData(ValueFormat.Toml, "b = 1\na = '", "'", 128 * 1024)]
    public void A_text_beyond_the_limit_of_its_check_is_not_checked_and_never_valid(ValueFormat format, string start, string end, int limit)
    {
        string TextOf(int length) => start + new string('x', length - start.Length - end.Length) + end;
        Assert.Null(DraftCheck.Of(TextOf(limit), format));
        Assert.Equal(TextProblem.TooLong, DraftCheck.Of(TextOf(limit + 1), format));
        Assert.Equal(new FormatBreak(format, IsUnchecked: true), BreakOf(TextOf(100), TextOf(limit + 1)));
        Assert.Equal(new FormatBreak(format, IsUnchecked: false), BreakOf(TextOf(100), start));
    }

    [Fact]
    public void Long_json_is_checked_exactly()
    {
        string text = $"[{HardValues.Repeat("1,", 3_000_000)}1";
        Assert.Null(DraftCheck.Of(text + "]", ValueFormat.Json));
        Assert.False(DraftCheck.Of(text, ValueFormat.Json)!.IsUnchecked);
    }

    [Theory]
    [InlineData(1000, false)]
    [InlineData(11_000, true)]
    public void Text_that_is_costly_for_the_patterns_is_charged_for_it(int lines, bool isHidden)
    {
        byte[] value = Encoding.UTF8.GetBytes(HardValues.Repeat("\n[" + HardValues.Repeat("Pw", 60), lines));
        Assert.Equal(isHidden, Secrets.Hide("a"u8, value) is not null);
    }

    [Fact]
    public void The_references_of_a_secret_line_are_not_kept()
    {
        byte[] value = Encoding.UTF8.GetBytes($"port: 1\npassword: {HardValues.Repeat("$a", 65_000)}\na: hunter2\n");
        string shown = Encoding.UTF8.GetString(Secrets.Hide("a"u8, value)!);
        Assert.StartsWith("port: 1\n", shown);
        Assert.DoesNotContain("hunter2", shown);
    }

    [Fact]
    public void A_complete_pem_block_is_found_after_unfinished_ones() =>
        Assert.Equal("B, 3 B", PemText.Describe("-----BEGIN A-----\nx-----BEGIN C-----\nYWJj\n-----END C-----\n-----BEGIN B-----\nYWJj\n-----END B-----"));

    private static PlainReason? ReasonOf(Action work) => Interpretation.Run<PlainReason?>(
        () =>
        {
            work();
            return null;
        },
        reason => reason);

    private static FormatBreak? BreakOf(string before, string after) =>
        SyntaxBreak.Of("key"u8, Encoding.UTF8.GetBytes(before), Encoding.UTF8.GetBytes(after));

    private sealed class ThrowingBytes : MemoryManager<byte>
    {
        public override Memory<byte> Memory => CreateMemory(1);

        public override Span<byte> GetSpan() => throw new InvalidOperationException();

        public override MemoryHandle Pin(int elementIndex = 0) => throw new NotSupportedException();

        public override void Unpin() => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
        }
    }
}
