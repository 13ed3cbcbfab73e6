using System.Text;
using Google.Protobuf;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Logic.Repeats;
using WebEtcd.Logic.Search;
using WebEtcd.Logic.Values;
using WebEtcd.Shared.Memory;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Logic.Tests.Values;

/// <summary>Every interpretation of the hard values, with the budget of 256 MiB and without the fallback for exceptions.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class HardValueTests : IDisposable
{
    private const long MaxAllocatedBytes = 400L << 20;
    private const int ViewerCharacters = 128 * 1024;

    private static readonly byte[] Key = "app/value"u8.ToArray();

    private readonly IDisposable _limit = ValueHosts.WithMemoryLimit(Ceilings.MinLimitBytes);
    private readonly IDisposable _strict = ValueHosts.WithoutFallback();

    public static TheoryData<string> Ordinary => [.. HardValues.Ordinary.Keys];

    public static TheoryData<string> Crafted => [.. HardValues.Crafted.Keys];

    public static TheoryData<string> Hidden => [.. HardValues.Secrets.Keys];

    public void Dispose()
    {
        _strict.Dispose();
        _limit.Dispose();
    }

    [Theory]
    [MemberData(nameof(Ordinary))]
    public void An_ordinary_value_is_laid_out_and_compared(string name)
    {
        (ByteString before, ByteString after) = PairOf(HardValues.Ordinary[name]);
        Assert.Null(ValueText.OfOpenKey(after.Memory, ValueText.Suggest(after.Memory), ViewerCharacters, SecretDisplay.Hidden).Problem);
        (ByteString? shownBefore, ByteString? shownAfter) = HiddenPair.Of(Key, before, after, isReplacement: false);
        Assert.False(HiddenValue.Is(shownAfter!.Span));
        Assert.DoesNotContain(HardValues.Secret, shownAfter.ToStringUtf8());
        Assert.Null(DiffBrief.Of(shownBefore, shownAfter)!.PlainNote);
        Assert.Null(DiffBrief.Of(before, after)!.PlainNote);
        Assert.Equal(name == "lines" ? 0 : 1, Repeat.Of([after.Memory, before.Memory]).FieldCount);
    }

    [Theory]
    [MemberData(nameof(Crafted))]
    public void A_crafted_value_costs_little_and_shows_no_secret(string name)
    {
        (ByteString before, ByteString after) = PairOf(HardValues.Crafted[name]);
        foreach (ValueFormat format in ValueText.Formats(after.Memory))
        {
            Assert.NotEmpty(Bounded(() => ValueText.OfOpenKey(after.Memory, format, 8 << 20, SecretDisplay.Hidden)).Shown);
            Assert.Contains(Bounded(() => ValueDiff.Of(before, after, format)).Lines, line => line.Kind == DiffKind.Added);
        }

        Assert.NotEmpty(Bounded(() => ValueChanges.Of(before, after))!.Lines);
        Assert.Equal(2, Bounded(() => Repeat.Of([after.Memory, before.Memory])).Versions);
        Assert.Null(Bounded(() => SyntaxBreak.Of("a"u8, before.Memory, after.Memory)));
        (ByteString? shownBefore, ByteString? shownAfter) = Bounded(() => HiddenPair.Of(Key, before, after, isReplacement: false));
        AssertNoSecret(shownBefore!.ToStringUtf8() + shownAfter!.ToStringUtf8());
        AssertNoSecret(Encoding.UTF8.GetString(Bounded(() => SearchExcerpts.SourceOf(Key, after.Span, hidesSecrets: true)) ?? after.Span));
    }

    [Theory]
    [MemberData(nameof(Hidden))]
    public void A_secret_that_cannot_be_laid_out_is_hidden_until_the_user_asks(string name)
    {
        (ByteString before, ByteString after) = PairOf(HardValues.Secrets[name]);
        Assert.True(KubernetesYaml.IsSecret(after.Memory));
        Assert.True(HiddenValue.Is(Secrets.Hide(Key, after.Span)));
        Assert.Equal(HiddenValue.Dots, RowValue.OfObject(after.Memory));
        var text = ValueText.Of(after.Memory, ValueFormat.Kubernetes, ViewerCharacters);
        Assert.Equal(HiddenValue.Dots, HiddenValue.WithoutHashes(text.Shown));
        Assert.EndsWith("hidden because it is a Secret.", text.Problem);
        foreach (ValueFormat? format in (ValueFormat?[])[null, ValueFormat.Text, ValueFormat.Hex])
        {
            Assert.Equal([HiddenValue.Dots, HiddenValue.Dots, text.Problem!], ValueDiff.Of(before, after, format).Lines.Select(line => line.Text));
            Assert.Equal([HiddenValue.Dots, text.Problem!], ValueDiff.Of(before, null, format).Lines.Select(line => line.Text));
            Assert.Equal([HiddenValue.Dots, text.Problem!], ValueDiff.Of(null, after, format).Lines.Select(line => line.Text));
        }

        Assert.Equal(HiddenValue.Dots, DiffBrief.Of(null, after)!.After);
        if (KubernetesEnvelope.IsEnvelope(after.Span))
        {
            Assert.Empty(SearchExcerpts.SourceOf(Key, after.Span, hidesSecrets: false)!);
        }

        var asked = ValueText.OfOpenKey(after.Memory, ValueFormat.Kubernetes, ViewerCharacters, SecretDisplay.Shown);
        Assert.Contains(KeyText.IsText(after.Span) ? HardValues.SecretInBase64 : "6b 38 73 00", asked.Shown);
    }

    [Theory]
    [InlineData("nested-envelopes", "Nested too deeply to lay out, shown in hex.")]
    [InlineData("empty-containers", "Too large to lay out within this member's memory, shown in hex.")]
    [InlineData("deep-resource", "Too large to lay out within this member's memory, shown as text.")]
    [InlineData("too-deep-password", "Nested too deeply to lay out, shown as text.")]
    [InlineData("repeated-name", "Incomplete Kubernetes object, shown as text.")]
    [InlineData("half-emoji", "Incomplete Kubernetes object, shown as text.")]
    [InlineData("latin-1", "Incomplete Kubernetes object, shown in hex.")]
    public void A_plain_value_says_why(string name, string why)
    {
        byte[] value = HardValues.Crafted[name](1);
        Assert.Equal(why, ValueText.OfOpenKey(value, ValueText.Suggest(value), ViewerCharacters, SecretDisplay.Hidden).Problem);
        Assert.Equal(name != "too-deep-password", KubernetesYaml.IsStartOfObject(value, isWhole: true));
    }

    [Fact]
    public void A_plain_comparison_says_why()
    {
        const string Why = "Too large to lay out within this member's memory, shown as text.";
        (ByteString before, ByteString after) = PairOf(HardValues.Crafted["deep-small-json"]);
        Assert.Equal(Why, ValueDiff.Of(before, after).Lines[^1].Text);
        Assert.Equal(Why, DiffBrief.Of(before, after)!.PlainNote);
        Assert.True(ValueChanges.Of(before, after)!.HasOthers);
    }

    [Fact]
    public void A_text_beyond_the_budget_is_compared_in_hex()
    {
        ByteString TextOf(int length, string end) => ByteString.CopyFromUtf8(new string('a', length - 1) + end);
        int most = ValueBudget.MaxCharacters;
        Assert.Null(DiffBrief.Of(TextOf(most, "b"), TextOf(most, "c"))!.PlainNote);
        DiffBrief plain = DiffBrief.Of(TextOf(most + 1, "b"), TextOf(most + 1, "c"))!;
        Assert.EndsWith("shown in hex.", plain.PlainNote);
        Assert.StartsWith($"{most / 16 * 16:x8}  ", plain.Before);
    }

    [Fact]
    public void Binary_values_beyond_the_budget_are_compared_in_hex()
    {
        ComparedTexts texts = Interpretation.Run(
            () => ComparedTexts.Plain(ByteString.CopyFrom(0xff, 1), ByteString.CopyFrom(0xff, 2), PlainReason.TooLarge, allowsText: true),
            reason => throw new InvalidOperationException(reason.Text));
        Assert.StartsWith("00000000  ff 01", texts.Old);
    }

    [Fact]
    public void Deep_json_is_laid_out_as_far_as_it_is_shown()
    {
        var text = ValueText.OfOpenKey(HardValues.Crafted["deep-json"](1), ValueFormat.Json, ViewerCharacters, SecretDisplay.Hidden);
        Assert.Null(text.Problem);
        Assert.StartsWith("[\n  \"needle\",\n  [\n    [", text.Shown);
        Assert.InRange(text.Shown.Length, ViewerCharacters - 1000, ViewerCharacters);
        Assert.True(text.OmittedBytes > 0);
    }

    [Fact]
    public void More_memory_lays_out_more()
    {
        byte[] value = HardValues.Secrets["large"](1);
        Assert.Null(KubernetesYaml.Of(value));
        using IDisposable larger = ValueHosts.WithMemoryLimit(4 * Ceilings.MinLimitBytes);
        Assert.NotNull(KubernetesYaml.Of(value));
    }

    [Fact]
    public void Twenty_unknown_fields_are_listed_and_all_are_counted()
    {
        KubernetesYaml yaml = KubernetesYaml.Of(HardValues.Crafted["unknown-fields"](1))!;
        Assert.StartsWith("35000 fields are newer", yaml.Problem);
        string[] comments = [.. yaml.Text.Split('\n').Where(line => line.StartsWith('#'))];
        Assert.Equal(20, comments.Length);
        Assert.Equal($"# SubjectAccessReview.spec.extra.{HardValues.Repeat("needle", 43)[..256]}…: field 9, 1 bytes", comments[0]);
    }

    [Fact]
    public void A_pair_with_too_many_words_to_check_is_hidden()
    {
        ByteString ValueWith(int words) => ByteString.CopyFromUtf8(string.Join(' ', Enumerable.Range(1000, words)));
        var before = ByteString.CopyFromUtf8("""{"password":"abcdef","port":1}""");
        Assert.False(HiddenValue.Is(HiddenPair.Of(Key, before, ValueWith(200_000), isReplacement: false).After!.Span));
        Assert.True(HiddenValue.Is(HiddenPair.Of(Key, before, ValueWith(500_000), isReplacement: false).After!.Span));
    }

    private static (ByteString Before, ByteString After) PairOf(Func<int, byte[]> version) =>
        (ByteString.CopyFrom(version(1)), ByteString.CopyFrom(version(2)));

    private static void AssertNoSecret(string shown)
    {
        Assert.False(shown.Contains(HardValues.Secret, StringComparison.Ordinal));
        Assert.False(shown.Contains(HardValues.SecretInBase64, StringComparison.Ordinal));
    }

    private static T Bounded<T>(Func<T> work) => ValueHosts.RunAsRequest(() =>
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        T result = work();
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, MaxAllocatedBytes);
        return result;
    });
}
