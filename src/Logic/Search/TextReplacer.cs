using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Search;

/// <summary>Replaces every match of a text or of a regular expression in values, within limits of time and size. Not thread-safe.</summary>
internal sealed partial class TextReplacer
{
    private const int MaxReplacementLength = 8000;

    // The linear engine ignores its timeout while it captures groups, so that work is limited beforehand: characters × states × groups.
    // The backtracking engine is no way out, because it can fill the heap before its timeout.
    private const long MaxCaptureWork = 20_000_000;

    private readonly string _find;
    private readonly StringComparison _comparison;
    private readonly LinearRegex? _regex;
    private readonly HiddenMarks _hidden;

    /// <summary>The longest match whose groups are read; null if the replacement uses none.</summary>
    private readonly long? _mostCapturedCharacters;

    /// <summary>The replacement: texts, each followed by the number of a group, or by -1.</summary>
    private readonly List<(string Text, int Group)> _parts;

    /// <summary>Finding all matches of a value can take quadratic time, although finding one is linear. So the whole work has a limit.</summary>
    private readonly TimeSpan _timeLimit;
    private readonly Stopwatch _work = new();

    /// <param name="replacement">With a pattern, <c>$1</c> and <c>${name}</c> stand for groups, and <c>$$</c> for a dollar sign.</param>
    /// <param name="timeLimit">The time for all values together.</param>
    /// <exception cref="EtcdException">The pattern or the replacement is invalid.</exception>
    public TextReplacer(string find, string replacement, bool isPattern, bool matchesCase, TimeSpan timeLimit)
    {
        _find = find;
        _comparison = SearchPattern.ComparisonOf(matchesCase);
        _regex = SearchPattern.Parse(find, isPattern, matchesCase);
        _hidden = HiddenMarks.Of(find, isPattern);
        _timeLimit = timeLimit;
        if (replacement.Length > MaxReplacementLength)
        {
            throw SearchPattern.Invalid($"The replacement may have {MaxReplacementLength} characters at the most.");
        }

        _parts = _regex is null ? [(replacement, -1)] : Split(replacement, _regex.Untimed);
        if (_regex is not null && _parts.Exists(part => part.Group > 0))
        {
            _mostCapturedCharacters = MaxCaptureWork / _regex.States / _regex.Untimed.GetGroupNumbers().Length;
        }
    }

    /// <summary>Leaves the matches that begin or end within a word.</summary>
    public bool MatchesWholeWords { get; init; }

    /// <summary>Returns the text with all its matches replaced; null if that would be longer than <paramref name="mostCharacters"/>.</summary>
    /// <param name="changes">Gets each match with its replacement.</param>
    /// <exception cref="EtcdException">The time is over.</exception>
    public string? Replace(string text, int mostCharacters, WordChanges? changes, CancellationToken cancellation)
    {
        _work.Start();
        try
        {
            StringBuilder result = new();
            var view = LineView.Of(text, _hidden);
            string seen = view?.Text ?? text;
            int copied = 0;
            int from = 0;
            while (from <= seen.Length && Find(seen, from) is { } found)
            {
                RequireTime(cancellation);
                if (MatchesWholeWords && !WordBounds.IsWhole(seen, found.Index, found.Length))
                {
                    from = WordBounds.Next(seen, found.Index);
                    continue;
                }

                (int start, int length) = view?.InOriginal(found.Index, found.Length) ?? found;
                int replacementStart = result.Append(text, copied, start - copied).Length;
                copied = start + length;
                if (!AddReplacement(result, text, view, found.Index, found.Length, mostCharacters))
                {
                    return null;
                }

                changes?.Add(start, length, result, replacementStart);
                from = found.Index + Math.Max(found.Length, 1);
            }

            RequireTime(cancellation);
            return result.Length + (text.Length - copied) <= mostCharacters ? result.Append(text.AsSpan(copied)).ToString() : null;
        }
        finally
        {
            _work.Stop();
        }
    }

    private static List<(string Text, int Group)> Split(string replacement, Regex regex)
    {
        List<(string Text, int Group)> parts = [];
        int copied = 0;
        foreach (Match reference in Reference().Matches(replacement))
        {
            string name = reference.Groups["name"].Value;
            int group = regex.GroupNumberFromName(name);
            if (reference.Value[0] == '\\')
            {
                // Where the pattern has no such group, this is ordinary text, as in a path.
                if (group > 0)
                {
                    throw SearchPattern.Invalid($"In the replacement, write ${name} for a group instead of \\{name}.");
                }

                continue;
            }

            if (name.Length > 0 && group < 0)
            {
                throw SearchPattern.Invalid(
                    $"The pattern has no group for {reference.Value}. Write $$ for a dollar sign, and ${{1}} for a group before a digit.");
            }

            string before = replacement[copied..reference.Index];
            parts.Add(name.Length > 0 ? (before, group) : (before + "$", -1));
            copied = reference.Index + reference.Length;
        }

        parts.Add((replacement[copied..], -1));
        return parts;
    }

    private static string WithCrlf(string text) => text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace("\n", "\r\n", StringComparison.Ordinal);

    private (int Index, int Length)? Find(string text, int from)
    {
        if (_regex is not null)
        {
            return _regex.Find(text, from);
        }

        int index = text.IndexOf(_find, from, _comparison);
        return index < 0 ? null : (index, _find.Length);
    }

    /// <param name="start">The position of the match in the view, if there is one.</param>
    private bool AddReplacement(StringBuilder result, string text, LineView? view, int start, int length, int mostCharacters)
    {
        if (length > _mostCapturedCharacters)
        {
            throw SearchPattern.Invalid(
                $"A match has {Units.Count(length)} characters, which is too long for the groups of this pattern. Match only the text that changes.");
        }

        Match? match = _mostCapturedCharacters is null ? null : _regex!.Untimed.Match(view?.Text ?? text, start);
        foreach ((string part, int group) in _parts)
        {
            (int Index, int Length) captured = group < 0 ? default : group == 0 ? (start, length) : (match!.Groups[group].Index, match.Groups[group].Length);
            captured = view?.InOriginal(captured.Index, captured.Length) ?? captured;
            result.Append(view is { IsMostlyCrlf: true } ? WithCrlf(part) : part).Append(text, captured.Index, captured.Length);
            if (result.Length > mostCharacters)
            {
                return false;
            }
        }

        return true;
    }

    private void RequireTime(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (_work.Elapsed > _timeLimit)
        {
            throw SearchPattern.TooSlow();
        }
    }

    [GeneratedRegex(@"\$(\$|(?<name>[0-9]+)|\{(?<name>\w+)\})|\\(?<name>[1-9])", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex Reference();
}
