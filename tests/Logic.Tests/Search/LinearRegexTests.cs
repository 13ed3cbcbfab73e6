using System.Text.RegularExpressions;
using WebEtcd.Logic.Search;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Logic.Tests.Search;

/// <summary>The inputs on which the runtime's linear engine goes wrong by itself. Run these tests with every new runtime.</summary>
public sealed class LinearRegexTests
{
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("(.*a.{5000})")]
    [InlineData("a.{5000}z")]
    [InlineData("a.{300}z")]
    [InlineData("a.{20}z")]
    [InlineData("a.{16}z$")]
    [InlineData("^.|.*a.{20}")]
    [InlineData("^(?:.*a.{20}|.)")]
    public void A_huge_automaton_gives_the_right_result_for_a_long_value_or_is_refused(string pattern)
    {
        string text = Letters(100_000) + new string('a', 5001) + "z";
        string? actual = null;
        if (Record.Exception(() => actual = Replace(ReplacerOf(pattern), text)) is { } refusal)
        {
            Assert.Contains("takes too long", Assert.IsType<EtcdException>(refusal).Message, StringComparison.Ordinal);
            return;
        }

        Assert.True(Regex.Replace(text, pattern, "#") == actual);
    }

    [Theory]
    [InlineData("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "123e4567-e89b-12d3-a456-426614174000")]
    [InlineData(@"\b\d{1,3}\.\d{1,3}\.\d{1,3}\.\d{1,3}\b", "192.168.100.200")]
    [InlineData("<[0-9a-f]{64}>", "<0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef>")]
    [InlineData("password.{0,100}secret", "password: secret")]
    public void An_ordinary_pattern_is_found_where_the_engine_checks_its_timeout(string pattern, string match)
    {
        TextReplacer replacer = ReplacerOf(pattern);
        foreach (int check in new[] { 25_000, 100_000 })
        {
            for (int start = check - match.Length - 1; start <= check + 1; start++)
            {
                string text = (new string(' ', start) + match).PadRight(120_000);
                Assert.True(Replace(replacer, text)!.Trim() == "#", $"at {start}");
            }
        }
    }

    [Fact]
    public void The_last_character_is_matched_after_another_value_has_filled_the_automaton()
    {
        TextReplacer replacer = ReplacerOf("a.{300}z|xy+");
        Assert.Equal("xb", Replace(replacer, "xb"));
        Assert.Equal(Letters(5000), Replace(replacer, Letters(5000)));
        Assert.Equal("#", Replace(replacer, "xy"));
    }

    [Theory]
    [InlineData("a*")]
    [InlineData("a*?")]
    [InlineData(@"\b")]
    [InlineData("$")]
    [InlineData("(?m)^|b$")]
    [InlineData(@"b\n?")]
    public void Empty_matches_and_a_last_line_break_are_treated_as_by_the_runtime(string pattern)
    {
        foreach (string text in new[] { "", "baab a", "ab\nab\n" })
        {
            Assert.Equal(Regex.Replace(text, pattern, "#"), Replace(ReplacerOf(pattern), text));
        }
    }

    private static TextReplacer ReplacerOf(string pattern) => new(pattern, "#", isPattern: true, matchesCase: true, TimeSpan.FromMinutes(5));

    private static string? Replace(TextReplacer replacer, string text) => replacer.Replace(text, int.MaxValue, null, default);

    private static string Letters(int count) => new(new Random(1).GetItems<char>("ab", count));
}
