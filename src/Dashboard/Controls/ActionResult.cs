using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Dashboard.Controls;

/// <summary>
/// The result of the user's last action on a page, which <see cref="ResultNote"/> shows. It stays until the user acts again.
/// So only handlers of the user's actions may change it: a read keeps its error in a field of its own. Use it on the thread that renders.
/// </summary>
public sealed class ActionResult
{
    // A form that replaces another one of the same name opens before that one closes.
    private readonly List<object> _openForms = [];
    private object? _form;

    /// <summary>Raised when a result goes or moves. A new result is rendered with the handler that has set it.</summary>
    internal event Action? Changed;

    /// <summary>What has happened, as a sentence; null without a result.</summary>
    internal string? Title { get; private set; }

    /// <summary>Why the action has failed; null if the title says all.</summary>
    internal string? Reason { get; private set; }

    internal bool IsFailure { get; private set; }

    /// <summary>Increases with each result, so that the browser also shows a repeated one again (results.js).</summary>
    internal int Serial { get; private set; }

    /// <summary>Runs an action, and keeps its result. Returns whether it succeeded.</summary>
    /// <param name="failure">The title after an error that leaves the outcome open.</param>
    /// <param name="action">Returns the title after success; null if the page shows the effect itself.</param>
    /// <param name="form">The form that shows a failure; null for the page.</param>
    internal async Task<bool> RunAsync(string failure, Func<Task<string?>> action, object? form = null)
    {
        Clear();
        try
        {
            if (await action() is { } success)
            {
                Set(success, null, isFailure: false, null);
            }

            return true;
        }
        catch (EtcdException error)
        {
            FailWith(error.Error, failure, form);
            return false;
        }
    }

    /// <param name="success">The title after success; null if the page shows the effect itself.</param>
    internal Task<bool> RunAsync(string failure, string? success, Func<Task> action, object? form = null) => RunAsync(
        failure,
        async () =>
        {
            await action();
            return success;
        },
        form);

    internal void Fail(string title, string? reason, object? form = null) => Set(title, reason, isFailure: true, form);

    /// <param name="openTitle">The title unless the error is a certain refusal. After a timeout, the action may still take effect.</param>
    internal void FailWith(EtcdError error, string openTitle, object? form = null) =>
        Fail(error.IsRejection ? "The request was refused." : openTitle, ErrorText.Of(error), form);

    /// <summary>Refuses the input of a form if it has a problem. Returns whether it has one.</summary>
    internal bool Refuses(string? problem, object form)
    {
        Clear();
        if (problem is not null)
        {
            Fail(problem, null, form);
        }

        return problem is not null;
    }

    internal void Clear()
    {
        if (Title is not null)
        {
            (Title, Reason, _form) = (null, null, null);
            Changed?.Invoke();
        }
    }

    /// <summary>Whether a form, or for null the page, shows the result. The page also shows that of a form that has gone.</summary>
    internal bool IsAt(object? form) => Title is not null && Equals(form, _form is not null && _openForms.Contains(_form) ? _form : null);

    internal void OpenForm(object form) => _openForms.Add(form);

    /// <param name="shownSerial">The last result that the form has shown. It goes with the form.</param>
    internal void CloseForm(object form, int shownSerial)
    {
        _openForms.Remove(form);
        Title = shownSerial == Serial ? null : Title;
        Changed?.Invoke();
    }

    private void Set(string title, string? reason, bool isFailure, object? form)
    {
        (Title, Reason, IsFailure, _form) = (title, reason, isFailure, form);
        Serial++;
    }
}
